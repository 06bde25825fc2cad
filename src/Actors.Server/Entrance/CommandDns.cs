using Actors.Machine;
using Actors.Server.Following;

namespace Actors.Server.Entrance;

/// <summary>An operator's program: <c>get NAME TYPE</c> prints a TTL and a value on each line, and <c>set NAME TYPE TTL VALUE…</c> replaces them.</summary>
public sealed class CommandDns(IReadOnlyList<string> command, string token, TimeProvider time) : IDnsProvider
{
    public const string Name = "command";

    private const int MaxOutputBytes = 64 * 1024;

    public async Task<RecordSet> ReadAsync(string name, string type, CancellationToken cancellationToken)
    {
        const StringSplitOptions Words = StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries;
        var records = new RecordSet([], null);
        foreach (var line in (await RunAsync(["get", name, type], cancellationToken).ConfigureAwait(false)).Split('\n', Words))
        {
            if (line.Split([' ', '\t'], 2, Words) is not [var ttl, var value] || !int.TryParse(ttl, out var seconds))
                throw new DnsException($"{command[0]} get printed \"{ForeignText.Line(line)}\". Each line must have a TTL and a value");
            records = new RecordSet([.. records.Values, DnsApi.Unquote(value)], TimeSpan.FromSeconds(seconds));
        }

        return records;
    }

    public Task ReplaceAsync(string name, string type, IReadOnlyList<string> values, TimeSpan ttl, CancellationToken cancellationToken) =>
        RunAsync(["set", name, type, $"{ttl.TotalSeconds:0}", .. values], cancellationToken);

    private async Task<string> RunAsync(string[] arguments, CancellationToken cancellationToken)
    {
        if (command.Count == 0) throw new DnsException("The provider \"command\" needs server.dns.command on all servers");
        var run = new HostCommand(command[0], [.. command.Skip(1), .. arguments])
        {
            Directory = "/",
            Within = TimeSpan.FromSeconds(30),
            Time = time,
            MaxOutputBytes = MaxOutputBytes,
            OutputWithin = TimeSpan.FromSeconds(1),
        };

        // The agent's environment may have its secrets.
        run.Environment.Clear();
        run.Environment["PATH"] = Environment.GetEnvironmentVariable("PATH") ?? "";
        run.Environment["DNS_TOKEN"] = token;
        try
        {
            var outcome = await run.RunAsync(cancellationToken).ConfigureAwait(false);
            if (outcome.ExitCode == 0) return outcome.Output;
            var error = token.Length == 0 ? outcome.Error : outcome.Error.Replace(token, "<token>", StringComparison.Ordinal);
            var reason = ForeignText.Line(error.TrimEnd().Split('\n')[^1]);
            throw new DnsException($"{command[0]} {arguments[0]} ended with exit code {outcome.ExitCode}. {reason}".TrimEnd('.', ' '));
        }
        catch (HostCommandException e)
        {
            throw new DnsException(e.Message.TrimEnd('.'), e);
        }
    }
}
