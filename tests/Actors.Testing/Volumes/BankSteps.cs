namespace Actors.Testing.Volumes;

/// <summary>What must hold for a database in volumes. Each step throws if it does not, and leaves a bank that works.</summary>
public sealed class BankSteps(VolumeRegion region, Bank bank)
{
    public static void Expect(string output, params string[] parts)
    {
        if (parts.FirstOrDefault(part => !output.Contains(part, StringComparison.Ordinal)) is { } missing)
            throw new InvalidOperationException($"Expected \"{missing}\" in:\n{output}");
    }

    /// <returns>Receipts that the backup must have.</returns>
    public Task<IReadOnlyList<long>> BackUpUnderLoadAsync() => bank.UnderLoadAsync(async () =>
    {
        var (before, backup) = (bank.Acknowledged, region.PbmAsync("volume backup bank"));

        // A checkpoint during a copy is what makes one without a freeze wrong.
        while (await Task.WhenAny(backup, Task.Delay(300)) != backup) await bank.QueryAsync<object>("checkpoint");
        await backup;
        return before;
    });

    public async Task RestoreInPlaceAsync(IReadOnlyList<long> saved)
    {
        await bank.QueryAsync<object>("drop table if exists pgbench_tellers");
        Expect(await region.PbmAsync("volume restore -yes bank"), "bank, wal", "is ready on node");
        await bank.AuditAsync(saved);
        bank.Forget();
    }

    public async Task DrainUnderLoadAsync()
    {
        var node = await bank.FindNodeAsync();
        Expect(await bank.UnderLoadAsync(() => region.PbmAsync($"node drain -enable -yes n{node}")), "Volume bank of job bank", "Drain complete");
        if (await bank.FindNodeAsync() == node) throw new InvalidOperationException("The volume has not moved");
        await bank.AuditAsync(bank.Acknowledged);
        await region.PbmAsync($"node eligibility -enable n{node}");
    }

    /// <summary>The agent stands still and its database goes on, as behind a broken network.</summary>
    public async Task LoseNodeAsync(IReadOnlyList<long> saved)
    {
        var (node, directory) = (await bank.FindNodeAsync(), await bank.FindDirectoryAsync());
        if (region.Entry == node) region.Entry = (node + 1) % 3;
        Expect(await region.PbmAsync($"why -if-lost n{node}"), "would wait for volume bank", "Volume bank would lose the changes since");
        await File.WriteAllTextAsync(Path.Combine(directory, "newest"), "only on the lost node");
        await region.Agent(node).PauseAsync();
        await Eventually.DespiteHttpErrors.BecomesAsync(
            async () => (await region.GetAsync("/v1/job/bank/explain")).ToString(),
            text => text.Contains("pbm volume restore ", StringComparison.Ordinal),
            "the explanation names the command",
            VolumeRegion.Patience);
        Expect(await region.PbmAsync("why bank"), $"Node n{node}", "Its last backup is from", "min ago");
        Expect(await region.PbmAsync("volume restore bank", exitCode: 1), "Its machine must be off", "Nothing was changed");

        await region.PbmAsync("volume restore -yes bank");
        await bank.AuditAsync(saved);
        bank.Forget();

        await region.Agent(node).ResumeAsync();
        var kept = region.At($"n{node}", "host_volumes", "replaced", Path.GetFileName(directory), "data", "newest");
        await Eventually.IsSoAsync(() => Task.FromResult(File.Exists(kept)), "the node that is back has set its data aside", VolumeRegion.Patience);
        if (await TcpPorts.CanConnectAsync("127.0.0.1", region.TaskPort(node))) throw new InvalidOperationException("Two databases run");
    }

    /// <param name="variables">What restic needs for the target, as commands of a shell.</param>
    public async Task RestoreWithResticAloneAsync(string variables = "")
    {
        var (exports, target) = (await region.PbmAsync("volume repository bank"), region.At("plain"));
        await VolumeRegion.ShellAsync(
            $"{variables}\n{exports}\nrestic --no-cache restore latest --verify --target {target}; test -s {target}/data/PG_VERSION");
    }

    public async Task RecoverRegionAsync(IReadOnlyList<long> saved)
    {
        await region.LoseAsync();
        await region.PbmAsync($"operator recover -config {region.At("n0.hocon")} {region.At("saved-key")}");
        await region.StartAsync();
        await bank.AuditAsync(saved);
        bank.Forget();
    }
}
