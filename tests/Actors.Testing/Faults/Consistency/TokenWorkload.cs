using System.Collections.Concurrent;
using System.Text.Json.Nodes;

namespace Actors.Testing.Faults.Consistency;

/// <summary>Creates tokens, revokes the oldest, and uses both kinds. A token lives long enough to be known to a server that is cut off later.</summary>
internal sealed class TokenWorkload(Entrances entrances) : Workload
{
    private const int LiveTokens = 12;

    /// <summary>A revoked token may be accepted for this long, according to guarantees.md.</summary>
    private static readonly TimeSpan RevocationDelay = TimeSpan.FromSeconds(5);

    private readonly ConcurrentQueue<JsonNode> _live = new();
    private readonly ConcurrentStack<(string Secret, TimeSpan At)> _revoked = new();
    private readonly ConcurrentQueue<string> _problems = new();

    public override int Successes => _revoked.Count;

    protected override int Clients => 1;

    public override Task PrepareAsync() => Task.WhenAll(Enumerable.Range(0, LiveTokens).Select(_ => CreateAsync()));

    public override Task<IEnumerable<string>> FindProblemsAsync() => Task.FromResult<IEnumerable<string>>(_problems);

    protected override Task StepAsync() => Task.WhenAll(CreateAsync(), RevokeAsync(), UseRevokedAsync());

    private async Task CreateAsync()
    {
        var (_, token) = await entrances.PutAsync("/v1/acl/token", new JsonObject { ["Type"] = "management" });
        if (token is null) return;
        var use = await UseAsync((string)token["SecretID"]!);
        if (use.Details.Contains("403 Permission denied", StringComparison.Ordinal)) _problems.Enqueue($"A new token was denied: {use}");
        _live.Enqueue(token);
    }

    private async Task RevokeAsync()
    {
        if (_live.Count < LiveTokens || !_live.TryDequeue(out var token)) return;
        var (attempt, _) = await entrances.SendAsync(HttpMethod.Delete, $"/v1/acl/token/{token["AccessorID"]}", body: null);
        if (attempt.IsDone) _revoked.Push(((string)token["SecretID"]!, attempt.Ended));
    }

    private async Task UseRevokedAsync()
    {
        var (secret, at) = _revoked.FirstOrDefault(token => entrances.Now - token.At > RevocationDelay);
        if (secret is null) return;
        var use = await UseAsync(secret);
        if (use.IsDone) _problems.Enqueue($"A token that was revoked at {at.TotalSeconds:0.000} s was accepted: {use}");
    }

    private async Task<Attempt> UseAsync(string secret)
    {
        var request = Random.Shared.Next(2) == 0
            ? entrances.GetAsync("/v1/namespaces", secret)
            : entrances.PutAsync("/v1/jobs", AcknowledgedWrites.Job("of-tokens", count: 0), secret);
        return (await request).Attempt;
    }
}
