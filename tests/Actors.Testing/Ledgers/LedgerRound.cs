using Actors.Testing.Tiers;
using Actors.Testing.Volumes;

namespace Actors.Testing.Ledgers;

/// <summary>
/// Random commands that touch one volume, with faults in between. After each, the application must work again, each writer must have found the rows
/// that the model allows, and no two may have written at once. At the end, each listed backup is read.
/// </summary>
public sealed class LedgerRound(LedgerApp app, int seed, Action<string> tell)
{
    private const double FaultShare = 0.35;

    private readonly Random _random = new(seed);
    private readonly Dictionary<string, IReadOnlySet<long>> _backups = [];
    private readonly List<(string File, long Content)> _archives = [];
    private readonly List<(string File, string Job, string Group)> _snapshots = [];
    private readonly SortedDictionary<string, int> _counts = [];
    private Func<Task>? _fault;
    private string _step = "start";
    private int _names;

    private VolumeRegion Region => app.Region;

    private Ledger Ledger => app.Ledger;

    /// <summary>Those that make their own faults get no other.</summary>
    private (string Name, int Weight, bool MayFault, Func<Task> Run)[] Steps =>
    [
        ("deploy", 2, true, app.DeployAsync),
        ("scale", 2, true, ScaleAsync),
        ("rename-group", 2, true, RenameGroupAsync),
        ("rename-job", 2, true, RenameJobAsync),
        ("revert", 2, true, RevertAsync),
        ("stop", 1, true, () => StopAndDeployAsync("")),
        ("purge", 1, true, () => StopAndDeployAsync("-purge ")),
        ("drain", 2, true, DrainAsync),
        ("move", 2, true, () => OperateAsync("volume move data")),
        ("settings", 2, true, ChangeSettingsAsync),
        ("backup", 3, true, () => OperateAsync("volume backup data")),
        ("restore", 3, true, RestoreAsync),
        ("restore-as", 1, false, RestoreAsNewAsync),
        ("import", 2, true, ImportAsync),
        ("save-state", 2, false, SaveStateAsync),
        ("restore-state", 2, false, RestoreStateAsync),
        ("lose-state", 1, false, LoseStateAsync),
        ("lose-target", 1, false, LoseTargetAsync),
        ("lose-node", 1, false, LoseNodeAsync),
        ("recover", 1, false, RecoverAsync),
    ];

    /// <summary>Runs a round in a new region. Its commands and the agents' logs go to a file, which stays if the round fails.</summary>
    /// <param name="only">The names of the steps to take, in a random order; null: steps of any kind.</param>
    /// <exception cref="InvalidOperationException">The model is violated, a command failed without a fault, or the application did not come back.</exception>
    public static async Task RunAsync(int servers, int seed, int steps, string[]? only, Action<string> tell)
    {
        Tier.Require(Need.Root);
        var file = Path.Combine(Path.GetTempPath(), $"actors-ledger-{servers}-{seed}.log");
        await using (var log = TextWriter.Synchronized(new StreamWriter(file) { AutoFlush = true }))
        {
            await using var app = new LedgerApp(servers, log.WriteLine, losesNodes: only is null);
            var round = new LedgerRound(app, seed, log.WriteLine);
            try
            {
                await round.RunAsync(steps, only);
            }
            catch (Exception e)
            {
                for (var agent = 0; agent < 3; agent++) await log.WriteLineAsync($"--- n{agent}\n{app.Region.Agent(agent)?.Output}");
                throw new InvalidOperationException($"Seed {seed} failed in step {round._step}; see {file}. {e.Message}", e);
            }

            tell($"Seed {seed}: {app.Ledger.Acknowledged} rows, {string.Join(", ", round._counts.Select(count => $"{count.Key} {count.Value}"))}");
        }

        File.Delete(file);
    }

    private async Task RunAsync(int count, string[]? only)
    {
        await Region.StartAsync();
        await SaveStateAsync();
        await TakeAsync("deploy", app.DeployAsync);
        await TakeAsync("backup", () => OperateAsync("volume backup data"));
        _archives.Add(await ExportAsync("data"));

        var chosen = only is null ? Steps.SelectMany(step => Enumerable.Repeat(step, step.Weight)) : Steps.Where(step => only.Contains(step.Name));
        var steps = chosen.ToArray();
        _random.Shuffle(steps);
        foreach (var step in Enumerable.Repeat(steps, count).SelectMany(all => all).Take(count))
        {
            _fault = step.MayFault && _random.NextDouble() < FaultShare ? DrawFault() : null;
            await TakeAsync(step.Name, step.Run);
        }

        foreach (var backup in await app.ReadBackupsAsync()) await app.RunInTurnAsync($"volume verify -at {backup} data");
    }

    private async Task TakeAsync(string name, Func<Task> step)
    {
        Count(_step = name);
        var began = Ledger.Moment;
        try
        {
            await Task.WhenAll(step(), _fault?.Invoke() ?? Task.CompletedTask);
        }
        finally
        {
            Ledger.ThrowIfViolated();
        }

        await app.Machines.WaitUntilConnectedAsync();
        await app.SettleAsync();
        Ledger.Expect([]);
        foreach (var backup in await app.ReadBackupsAsync()) _backups.TryAdd(backup, Ledger.ContentsSince(began));
        if ((string?)(await app.ReadVolumeAsync())["DataProblem"] is { Length: > 0 } problem) throw new InvalidOperationException(problem);
    }

    private Func<Task> DrawFault()
    {
        var (delay, agent, kind) = (TimeSpan.FromSeconds(_random.NextDouble() * 4), _random.Next(3), _random.Next(3));
        return async () =>
        {
            await Task.Delay(delay);
            Count(kind switch { 0 => "fault: pause", 1 => "fault: kill -9", _ => "fault: power cut" }, $" of n{agent}");
            await (kind switch
            {
                0 => Region.Agent(agent).PauseForAsync(TimeSpan.FromSeconds(4)),
                1 => Region.Agent(agent).KillHardAsync(),
                _ => app.Machines.CutPowerAsync(agent),
            });
            if (kind > 0) await app.Machines.StartAsync(agent);
        };
    }

    private void Count(string name, string detail = "")
    {
        tell($"{DateTime.UtcNow:HH:mm:ss} === {name}{detail}");
        lock (_counts) _counts[name] = _counts.GetValueOrDefault(name) + 1;
    }

    /// <returns>Whether it succeeded, which it must without a fault.</returns>
    private async Task<bool> OperateAsync(string command)
    {
        if (await app.TryAsync(command)) return true;
        return _fault is null ? throw new InvalidOperationException($"pbm {command} failed without a fault") : false;
    }

    private async Task ReplaceAsync(string command, IEnumerable<long> contents)
    {
        Ledger.Expect(contents);
        if (await OperateAsync(command)) await DemandReplacementAsync();
    }

    private async Task DemandReplacementAsync()
    {
        await app.SettleAsync();
        if (Ledger.AwaitsReplacement) throw new InvalidOperationException("The command succeeded, but the writer has the rows of before");
    }

    // If the region allowed a second instance, the model would see its rows.
    private async Task ScaleAsync()
    {
        if (await app.TryAsync($"job scale -detach {app.Job} {app.Group} 2")) return;
        await app.InsistAsync($"job scale -detach {app.Job} {app.Group} 0");
        await app.InsistAsync($"job scale -detach {app.Job} {app.Group} 1");
    }

    private Task RenameGroupAsync()
    {
        app.Group = $"db-{++_names}";
        return app.DeployAsync();
    }

    private async Task RenameJobAsync()
    {
        await app.InsistAsync($"stop -detach {app.Job}");
        app.Job = $"ledger-{++_names}";
        await app.DeployAsync();
    }

    private async Task StopAndDeployAsync(string flag)
    {
        await OperateAsync($"stop -detach {flag}{app.Job}");
        await app.DeployAsync();
    }

    private async Task RevertAsync()
    {
        await app.DeployAsync();
        var history = await VolumeRegion.DespiteRestarts.BecomesAsync(
            () => Region.GetAsync($"/v1/job/{app.Job}/versions"), _ => true, "the versions are listed");
        var versions = history["Versions"]!.AsArray();
        var earlier = versions.Skip(1).Where(job => (bool?)job!["Stop"] != true && (int?)job["TaskGroups"]![0]!["Count"] == 1).ToList();
        var chosen = Draw(earlier)!;
        app.Group = (string)chosen["TaskGroups"]![0]!["Name"]!;
        if (!await OperateAsync($"job revert -detach {app.Job} {chosen["Version"]}")) await app.DeployAsync();
    }

    private async Task DrainAsync()
    {
        var node = (string)(await app.ReadVolumeAsync())["NodeID"]!;
        if (!await OperateAsync($"node drain -enable -yes {node}")) await app.InsistAsync($"node drain -disable -yes {node}");
        await app.InsistAsync($"node eligibility -enable {node}");
    }

    // The writer is not root, so it needs the volume's mode. Settings are changed while it runs, and while it does not.
    private async Task ChangeSettingsAsync()
    {
        var file = await app.WriteAsync("settings.hcl", $"name = \"data\"\nbackup {{ keep_daily = {_random.Next(3)} }}");
        var isStopped = _random.Next(2) == 0;
        if (isStopped) await app.InsistAsync($"stop {app.Job}");
        await OperateAsync($"volume create -id data {file}");
        if (isStopped) await app.DeployAsync();
    }

    private async Task RestoreAsync()
    {
        var backup = await DrawBackupAsync();
        await ReplaceAsync($"volume restore -yes -at {backup} data", _backups[backup]);
    }

    private async Task RestoreAsNewAsync()
    {
        var backup = await DrawBackupAsync();
        await OperateAsync($"volume restore -as copy -at {backup} data");
        if (!_backups[backup].Contains((await ExportAsync("copy")).Content)) throw new InvalidOperationException($"The copy of {backup} has other rows");
        await OperateAsync("volume delete copy");
    }

    private async Task ImportAsync()
    {
        if (_fault is null) _archives.Add(await ExportAsync("data"));
        var (file, content) = Draw(_archives);
        await ReplaceAsync($"volume import -yes data {file}", [content]);
    }

    private async Task<(string File, long Content)> ExportAsync(string volume)
    {
        var file = Region.At($"export-{++_names}.tar");
        await app.RunInTurnAsync($"volume export {volume} {file}");
        return (file, Ledger.ContentOf(await VolumeRegion.ShellAsync($"tar -xOf {file} --wildcards '*rows'")));
    }

    private async Task SaveStateAsync()
    {
        _snapshots.Add((Region.At($"state-{++_names}.snap"), app.Job, app.Group));
        await Region.PbmAsync($"operator snapshot save {_snapshots[^1].File}");
    }

    private async Task RestoreStateAsync()
    {
        (var file, app.Job, app.Group) = Draw(_snapshots);
        await Region.PbmAsync($"operator snapshot restore {file}");
        await app.DeployAsync();
    }

    private async Task LoseStateAsync()
    {
        (var file, app.Job, app.Group) = Draw(_snapshots);
        await app.Machines.ReturnToSnapshotAsync(file);
        await app.DeployAsync();
        await app.SettleAsync();

        // The snapshot may list backups that have expired since.
        await app.InsistAsync("operator reset-backups -yes");
    }

    // Whatever such a backup says, the list must be true when the disk is back.
    private async Task LoseTargetAsync()
    {
        await DrawBackupAsync();
        await Region.WaitUntilSavedAsync();
        app.Machines.UnmountTarget();
        await app.TryAsync("volume backup data");
        app.Machines.MountTarget();
        await OperateAsync($"volume verify -at {(await app.ReadBackupsAsync())[0]} data");
    }

    private async Task LoseNodeAsync()
    {
        var (backup, holder) = (await DrawBackupAsync(), await app.FindHolderAsync());
        await app.Machines.CutPowerAsync(holder);
        var lost = Ledger.Present;
        await VolumeRegion.DespiteRestarts.IsSoAsync(async () => (string?)(await app.ReadVolumeAsync())["State"] != "ready", "the node is missed");
        await ReplaceAsync($"volume restore -yes -at {backup} data", _backups[backup]);

        await app.Machines.StartAsync(holder);
        var problem = await app.WaitForDataProblemAsync();
        if (_random.Next(2) == 0) await OperateAsync(LedgerApp.Advised(problem, "volume discard"));
        else await ReplaceAsync(LedgerApp.AdvisedRestore(problem), lost);
        await VolumeRegion.DespiteRestarts.IsSoAsync(async () => (string?)(await app.ReadVolumeAsync())["DataProblem"] == "", "the copy is decided");
    }

    private async Task RecoverAsync()
    {
        var began = Ledger.Moment;
        await OperateAsync("volume backup data");
        var (backup, contents) = ((await app.ReadBackupsAsync())[0], Ledger.ContentsSince(began));
        _backups[backup] = contents;
        await Region.WaitUntilSavedAsync();

        // Agents that stop in order would report the end of their tasks.
        await Task.WhenAll(Enumerable.Range(0, 3).Select(app.Machines.CutPowerAsync));
        await Region.DeleteMachinesAsync();
        Region.Entry = 0;
        File.Move(Region.At("key"), Region.At("saved-key"), overwrite: true);
        Ledger.Expect(contents);
        await Region.PbmAsync($"operator recover -config {Region.At("n0.hocon")} {Region.At("saved-key")}");
        await Region.StartAsync();
        await DemandReplacementAsync();

        // The other servers get their copies of the backups with the next one.
        await app.InsistAsync("volume backup data");

        // Earlier snapshots name the lost machines, and in an encrypted region their tokens.
        _snapshots.Clear();
        await SaveStateAsync();
    }

    // A volume that was adopted lists none.
    private async Task<string> DrawBackupAsync()
    {
        var listed = await VolumeRegion.DespiteRestarts.BecomesAsync(app.ReadBackupsAsync, _ => true, "the backups are listed");
        if (listed.Count > 0) return Draw(listed);

        var began = Ledger.Moment;
        await app.InsistAsync("volume backup data");
        var made = (await VolumeRegion.DespiteRestarts.BecomesAsync(app.ReadBackupsAsync, all => all.Count > 0, "the backup is listed"))[0];
        _backups[made] = Ledger.ContentsSince(began);
        return made;
    }

    private T Draw<T>(List<T> items) => items[_random.Next(items.Count)];
}
