using System.Net;
using System.Net.Http.Headers;
using System.Net.Http.Json;
using Actors.Server.Images;

namespace Actors.Server.Backups.Repositories;

/// <summary>
/// Repositories on the disks of all servers. Writes and lists need a majority, so every list has every stored file. Deletions need all servers: an index
/// that came back after its packs were deleted would make restic leave out data. A damaged copy is replaced by an intact one.
/// </summary>
internal sealed class ReplicatedStore(DirectoryStore own, IRegion region, FileTransfers servers) : IRepositoryStore
{
    private const int MaxAnswerBytes = 64 << 20;
    private const int MaxConfigBytes = 64 << 10;

    private static readonly TimeSpan AnswerWithin = TimeSpan.FromMinutes(5);

    /// <summary>Restic reads a pack in several parts, and one check serves them all.</summary>
    private static readonly TimeSpan ReadTrust = TimeSpan.FromSeconds(30);

    public bool IsComplete => Others.Count + 1 == Size;

    private List<ServerMember> Others => [.. region.Members.Where(member => member.Name != region.ServerName && member.Status == "alive")];

    /// <summary>A server that was stopped is no member, but still a voter.</summary>
    private int Size => Math.Max(Math.Max(region.Members.Count(member => member.Status != "stopped"), 1), region.Leader?.Log?.Voters.Count ?? 0);

    private int Majority => (Size / 2) + 1;

    public async Task<IReadOnlyList<(string Name, long Bytes)>> ListAsync(string folder, CancellationToken cancellationToken)
    {
        var lists = await AskOthersAsync(Majority, (server, token) => ListAsync(server, folder, token), cancellationToken).ConfigureAwait(false);
        var here = await own.ListAsync(folder, cancellationToken).ConfigureAwait(false);
        var all = here.Concat(lists.SelectMany(list => list).Select(file => (file.Name, Bytes: file.Size)));
        var files = new List<(string Name, long Bytes)>();
        foreach (var sizes in all.Distinct().GroupBy(file => file.Name, file => file.Bytes))
        {
            // Restic relies on the listed size of a pack, so that of a truncated copy must not be given.
            var intact = sizes.Count() > 1 ? await OpenAsync(sizes.Key, null, cancellationToken).ConfigureAwait(false) : null;
            intact?.Content.Dispose();
            files.Add((sizes.Key, intact?.Length ?? sizes.First()));
        }

        return files;
    }

    /// <remarks>If all copies are damaged, it gives the own one: restic may need only its intact parts.</remarks>
    public async Task<FilePart?> OpenAsync(string name, RangeItemHeaderValue? range, CancellationToken cancellationToken)
    {
        if (Others.Count > 0) await RepairOwnAsync(name, cancellationToken).ConfigureAwait(false);
        return await own.OpenAsync(name, range, cancellationToken).ConfigureAwait(false);
    }

    public async Task SaveAsync(string name, Stream content, CancellationToken cancellationToken)
    {
        await own.SaveAsync(name, content, cancellationToken).ConfigureAwait(false);
        await AskOthersAsync(Majority, (server, token) => PushAsync(server, name, token), cancellationToken).ConfigureAwait(false);
    }

    public async Task DeleteAsync(string name, CancellationToken cancellationToken)
    {
        await AskOthersAsync(Size, (server, token) => ChangeAsync(HttpMethod.Delete, server, name, null, token), cancellationToken).ConfigureAwait(false);
        await own.DeleteAsync(name, cancellationToken).ConfigureAwait(false);
    }

    public async Task RepairAsync(string folder, CancellationToken cancellationToken)
    {
        if (Others.Count == 0) return;

        // By name, packs come before the indexes and snapshots that need them.
        var all = (await ListAsync(folder, cancellationToken).ConfigureAwait(false)).Select(file => file.Name).Order(StringComparer.Ordinal).ToList();
        var damaged = await own.FindDamagedAsync(folder, cancellationToken).ConfigureAwait(false);
        foreach (var name in all.Where(name => damaged.Contains(name) || !File.Exists(own.PathOf(name))))
            await RepairOwnAsync(name, cancellationToken).ConfigureAwait(false);
        foreach (var server in Others)
        {
            var intact = await WithDeadlineAsync(token => ListAsync(server, $"{folder}?{RepositoryPath.OnlyIntact}", token), cancellationToken)
                .ConfigureAwait(false);
            foreach (var name in all.Except(intact.Select(file => file.Name)))
            {
                await RepairOwnAsync(name, cancellationToken).ConfigureAwait(false);
                await WithDeadlineAsync(token => PushAsync(server, name, token), cancellationToken).ConfigureAwait(false);
            }
        }
    }

    /// <summary>Takes a missing or damaged file from the other servers. <see cref="DirectoryStore.SaveAsync"/> refuses their damaged copies.</summary>
    private async Task RepairOwnAsync(string name, CancellationToken cancellationToken)
    {
        if (RepositoryPath.IsConfig(name)) await AgreeOnConfigAsync(name, cancellationToken).ConfigureAwait(false);
        if (await own.IsIntactAsync(name, ReadTrust, cancellationToken).ConfigureAwait(false)) return;
        if (File.Exists(own.PathOf(name))) servers.LogDamaged(own.PathOf(name));
        await AskOthersAsync(1, (server, token) => FetchAsync(server, name, token), cancellationToken).ConfigureAwait(false);
    }

    /// <summary>The configuration is not named after its hash, so the content on a majority of the servers counts as intact.</summary>
    private async Task AgreeOnConfigAsync(string name, CancellationToken cancellationToken)
    {
        var others = await AskOthersAsync(1, (server, token) => ReadConfigAsync(server, name, token), cancellationToken).ConfigureAwait(false);
        var file = new FileInfo(own.PathOf(name));
        var here = file is { Exists: true, Length: <= MaxConfigBytes }
            ? await File.ReadAllBytesAsync(file.FullName, cancellationToken).ConfigureAwait(false)
            : [];
        var copies = others.Select(other => other.Content).Append(here).Where(copy => copy.Length > 0).ToList();
        var agreed = copies.Find(copy => copies.Count(other => other.SequenceEqual(copy)) >= Majority);
        if (agreed is null) return;

        if (!here.SequenceEqual(agreed))
        {
            if (file.Exists) servers.LogDamaged(file.FullName);
            await own.SaveAsync(name, new MemoryStream(agreed), cancellationToken).ConfigureAwait(false);
        }

        var differing = others.Where(other => other.Exists && !other.Content.SequenceEqual(agreed)).Select(other => other.Server).ToList();
        await AskOthersAsync(1, PushIfDifferingAsync, cancellationToken).ConfigureAwait(false);

        Task<bool> PushIfDifferingAsync(ServerMember server, CancellationToken token) =>
            differing.Contains(server.Name) ? PushAsync(server, name, token) : Task.FromResult(false);
    }

    private async Task<ConfigCopy> ReadConfigAsync(ServerMember server, string name, CancellationToken cancellationToken)
    {
        using var response = await servers.SendAsync(HttpMethod.Get, server, RepositoryPath.Route + name, cancellationToken).ConfigureAwait(false);
        if (response.StatusCode != HttpStatusCode.OK) return new ConfigCopy(server.Name, Exists: false, []);
        await response.Content.LoadIntoBufferAsync(MaxConfigBytes, cancellationToken).ConfigureAwait(false);
        return new ConfigCopy(server.Name, Exists: true, await response.Content.ReadAsByteArrayAsync(cancellationToken).ConfigureAwait(false));
    }

    /// <param name="needed">How many servers must succeed, with this one.</param>
    private async Task<List<T>> AskOthersAsync<T>(int needed, Func<ServerMember, CancellationToken, Task<T>> ask, CancellationToken cancellationToken)
    {
        var answers = new List<T>();
        var problems = "";
        var refusals = 0;
        foreach (var (server, answer) in Others.ConvertAll(server => (server, WithDeadlineAsync(token => ask(server, token), cancellationToken))))
        {
            try
            {
                answers.Add(await answer.ConfigureAwait(false));
            }
            catch (Exception e) when (FileTransfers.IsOutage(e) && !cancellationToken.IsCancellationRequested)
            {
                problems += $". Server {server.Name}: {e.GetBaseException().Message}";
                if (e is TargetRefusedException) refusals++;
            }
        }

        if (answers.Count + 1 >= needed) return answers;
        var message = $"Backups need {needed} servers, but only {answers.Count + 1} work{problems}";
        throw Size - refusals < needed ? new TargetRefusedException(message) : new IOException(message);
    }

    private static async Task<T> WithDeadlineAsync<T>(Func<CancellationToken, Task<T>> ask, CancellationToken cancellationToken)
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        deadline.CancelAfter(AnswerWithin);
        return await ask(deadline.Token).ConfigureAwait(false);
    }

    private async Task<List<ListedFile>> ListAsync(ServerMember server, string folder, CancellationToken cancellationToken)
    {
        using var response = await servers.SendAsync(HttpMethod.Get, server, RepositoryPath.Route + folder, cancellationToken).ConfigureAwait(false);
        await ReadAsync(response, cancellationToken).ConfigureAwait(false);
        var files = await response.Content.ReadFromJsonAsync(BackupsJson.Default.ListListedFile, cancellationToken).ConfigureAwait(false);
        return files!.FindAll(file => RepositoryPath.Parse(file.Name)?.Name == file.Name);
    }

    private async Task<bool> FetchAsync(ServerMember server, string name, CancellationToken cancellationToken)
    {
        using var response = await servers.SendAsync(HttpMethod.Get, server, RepositoryPath.Route + name, cancellationToken).ConfigureAwait(false);
        if (response.StatusCode != HttpStatusCode.OK) return false;
        var content = await response.Content.ReadAsStreamAsync(cancellationToken).ConfigureAwait(false);
        await own.SaveAsync(name, content, cancellationToken).ConfigureAwait(false);
        return true;
    }

    private async Task<bool> PushAsync(ServerMember server, string name, CancellationToken cancellationToken)
    {
        var file = await own.OpenAsync(name, null, cancellationToken).ConfigureAwait(false) ?? throw new IOException($"No server has an intact {name}");
        using var content = new StreamContent(file.Content);
        return await ChangeAsync(HttpMethod.Post, server, name, content, cancellationToken).ConfigureAwait(false);
    }

    private async Task<bool> ChangeAsync(HttpMethod method, ServerMember server, string name, HttpContent? content, CancellationToken cancellationToken)
    {
        using var response = await servers.SendAsync(method, server, RepositoryPath.Route + name, cancellationToken, content).ConfigureAwait(false);
        await ReadAsync(response, cancellationToken).ConfigureAwait(false);
        return true;
    }

    private static async Task ReadAsync(HttpResponseMessage response, CancellationToken cancellationToken)
    {
        await response.Content.LoadIntoBufferAsync(MaxAnswerBytes, cancellationToken).ConfigureAwait(false);
        if (response.IsSuccessStatusCode) return;
        var message = await response.Content.ReadAsStringAsync(cancellationToken).ConfigureAwait(false);
        throw response.StatusCode == HttpStatusCode.InsufficientStorage ? new TargetRefusedException(message) : new IOException(message);
    }

    private sealed record ConfigCopy(string Server, bool Exists, byte[] Content);
}
