using Actors.Agent;
using Actors.Agent.Configuration;
using Actors.Api.Telemetry;
using Actors.Cli.Commands.Agents;
using Actors.Cli.Commands.Benches;
using Actors.Cli.Commands.Ingress;
using Actors.Cli.Commands.Operators;
using Actors.Cli.Quickstart;
using Actors.Commands;
using Actors.Commands.CommandLine;
using Actors.Commands.Terminal;
using Actors.Commands.Upgrades;
using Actors.Hocon;
using Actors.Setup;

namespace Actors.Cli;

internal sealed class AgentCode : IAgentCode
{
    public Command MakeCommand(string name)
    {
        var command = name switch
        {
            "agent" => AgentCommand.Make(),
            "proxy" => ProxyCommand.Make(),
            "config convert" => ConfigConvertCommand.Make(),
            "quickstart" => QuickstartCommand.Make(),
            "operator snapshot inspect" => SnapshotFileCommands.MakeInspect(),
            "operator snapshot restore" => SnapshotFileCommands.MakeRestore(),
            "operator recover" => RecoverCommand.Make(),
            "operator decrypt-archive" => DecryptArchiveCommand.Make(),
            "operator storage migrate" => SnapshotFileCommands.MakeMigrate(),
            "bench clients" => BenchClientsCommand.Make(),
            "bench jobs" => BenchJobsCommand.Make(),
            _ => throw new ArgumentException($"The agent has no command \"{name}\".", nameof(name)),
        };
        return command with { RunAsync = invocation => RunAsync(command, invocation) };
    }

    public IDisposable? ExportTraces(IReadOnlyDictionary<string, string> variables) =>
        TelemetryExport.Problem(variables) is { } problem ? throw new UsageException(problem) : TelemetryExport.ExportCommand(variables);

    public SiteSettings ReadSiteSettings(IReadOnlyList<string> paths, CliContext cli)
    {
        try
        {
            var settings = SettingsReader.Read(new AgentSettings(), paths, cli.FullPath, cli.Variable, cli.Error.WriteLine);
            return new SiteSettings
            {
                Region = settings.Region,
                BridgeSubnet = settings.Client.Networks.BridgeSubnet,
                MeshRange = settings.Client.Networks.Mesh.Range,
                BackupTarget = settings.Server.Backups.Target,
                OrdersCertificates = settings.Server.Acme.Directory is not null,
                MasterKeyFile = settings.Server.Keyring.MasterKeyFile,
            };
        }
        catch (Exception e) when (e is AgentException or HoconException or ConfigException)
        {
            throw new CommandFailedException(e.Message, 1, e);
        }
    }

    public Task CheckBucketAsync(string target, BucketAccess access, CancellationToken cancellation) => BucketCheck.RunAsync(target, access, cancellation);

    public ConfigFindings ExamineSettings(IReadOnlyList<string> paths, CliContext cli)
    {
        var problems = new List<string>();
        try
        {
            var settings = SettingsReader.Read(new AgentSettings(), paths, cli.FullPath, cli.Variable, problems.Add);
            return new ConfigFindings { Problems = problems, LeavesRawExecOff = settings.Client.LeavesRawExecOff };
        }
        catch (AgentException e)
        {
            throw new UsageException(e.Message);
        }
        catch (Exception e) when (e is HoconException or ConfigException or IOException)
        {
            return new ConfigFindings { Problems = [.. problems, .. e.Message.Split('\n')] };
        }
    }

    private static async Task<int> RunAsync(Command command, Invocation invocation)
    {
        try
        {
            return await command.RunAsync(invocation).ConfigureAwait(false);
        }
        catch (AgentException e)
        {
            throw new CommandFailedException(e.Message, 1, e);
        }
    }
}
