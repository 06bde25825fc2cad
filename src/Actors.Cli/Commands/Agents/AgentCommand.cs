using System.Text.Json.Nodes;
using Actors.Agent;
using Actors.Agent.Configuration;
using Actors.Agent.Runtime;
using Actors.Agent.Security;
using Actors.Api.Telemetry;
using Actors.Commands.CommandLine;
using Actors.Drivers.Mock;
using Actors.Hocon;
using Actors.Machine;
using Actors.Server.Hosting;
using Actors.Server.Storage;

namespace Actors.Cli.Commands.Agents;

/// <summary><c>pbm agent</c>.</summary>
internal static class AgentCommand
{
    private const int MaxPort = 65535;

    public static Command Make() => new(
        "agent",
        "",
        "Run an agent until it is interrupted. An agent is a server, which manages a region, or a client, which runs tasks, or both.\n\nOptions override the settings in configuration files.",
        [
            Flag.Switch("dev", "Run a server and a client for development. They listen on this machine only, enable mock_driver and, unless -data-dir is set, keep their data in a temporary directory."),
            Flag.List("config", "path", "Configuration file or directory, in HOCON or in Nomad's HCL or JSON. Can be repeated; later files override earlier ones."),
            Flag.Switch("server", "Run as a server."),
            Flag.Switch("client", "Run as a client."),
            Flag.Text("data-dir", "path", "Data directory."),
            Flag.Text("plugin-dir", "path", "Plugin directory. Default: plugins in the data directory."),
            Flag.Text("bind", "ip", "IP address to listen on. Default: 0.0.0.0, or 127.0.0.1 with -dev."),
            Flag.Text("advertise", "ip", "IP address that other agents connect to. Default: the address that the agent listens on."),
            Flag.Number("http-port", "port", "Port of the HTTP API. 0: any free port. Default: 4646."),
            Flag.Number("rpc-port", "port", "Port for clients. 0: any free port. Default: 4647."),
            Flag.Number("cluster-port", "port", "Port for other servers. 0: any free port. Default: 4648."),
            Flag.Number("raft-port", "port", "Port for log replication between servers. 0: any free port. Default: -cluster-port + 1."),
            Flag.Text("node-name", "name", "Node name. Default: the host name."),
            Flag.Text("region", "name", "Region. Default: global."),
            Flag.Text("dc", "name", "Datacenter. Default: dc1."),
            Flag.List("servers", "host:port", "RPC address of a server that the client connects to. Can be repeated or comma-separated."),
            Flag.List("join", "host:port", "Cluster address of another server to join. Can be repeated or comma-separated."),
            Flag.List("seeds", "host:port", "Same as -join."),
            new("tls", FlagKind.Switch, "Encrypt all connections. Default: true for new agents that other machines can reach, except with -dev or with configuration files of Nomad.", Variable: "ACTORS_TLS"),
            new("join-token", FlagKind.Text, "Token to join an encrypted region, created by \"pbm server token\" or \"pbm node token\". Only needed for the first start.", "token", "ACTORS_JOIN_TOKEN"),
            Flag.Text("join-token-file", "path", "File with a join token. It is deleted after the agent has joined, and may be missing."),
            Flag.Number("bootstrap-expect", "count", "Number of servers in the region. A leader is elected when a majority of them is connected. Default: 1."),
            Flag.Switch("accept-data-loss", "Start a server even if its database has lost acknowledged changes, for example after restoring an old backup. The lost changes are listed in server/data-loss.log in the data directory. Use it for one start only."),
            new("resolve-tags", FlagKind.Switch, "Ask container registries for the digests of image tags when a job is registered. Default: true.", Variable: "ACTORS_RESOLVE_TAGS"),
            new("firewall", FlagKind.Switch, "Admit only the region's nodes and client.allow-from to dynamic ports. Default: true in new regions.", Variable: "ACTORS_FIREWALL"),
            new("cloud-metadata", FlagKind.Switch, "Set to false to never ask a cloud's metadata service about this machine, whatever the configuration says.", Variable: "ACTORS_CLOUD_METADATA"),
            Flag.Text("log-level", "level", "Log level: trace, debug, info, warn or error. Default: info."),
        ],
        0,
        0,
        RunAsync,
        TalksToAgent: false);

    private static async Task<int> RunAsync(Invocation invocation)
    {
        using var manager = new ServiceManager(invocation.Cli.Variable(ServiceManager.SocketVariable));
        try
        {
            return await RunAsync(invocation, manager).ConfigureAwait(false);
        }
        catch (Exception e) when (manager.IsPresent && e is UsageException or CommandFailedException or AgentException { IsMisconfiguration: true })
        {
            throw new CommandFailedException(e.Message, manager.ReportMisconfiguration(e.Message), e);
        }
    }

    private static async Task<int> RunAsync(Invocation invocation, ServiceManager manager)
    {
        InlineSockets.Avoid();
        AgentSettings settings;
        var warnings = new List<string>();
        try
        {
            settings = Settings(invocation, warnings);
        }
        catch (Exception e) when (e is HoconException or ConfigException)
        {
            throw new CommandFailedException(e.Message, 1, e);
        }

        settings = Checked(await AkkaKeys.ApplySeedNodesAsync(settings, warnings.Add, invocation.Cancellation).ConfigureAwait(false));
        if (settings is { ServerEnabled: true, IsStorageChosen: false, DataDir: { } dataDir, Server.Storage.Kind: StorageKind.Sqlite } && await StorageSetup.IsOnlyMemberAsync(dataDir).ConfigureAwait(false))
            settings = settings with { Server = settings.Server with { Storage = settings.Server.Storage with { Kind = StorageKind.Raft } } };
        if (!settings.Dev && (settings.ServerEnabled || MachineSize.Current.IsSmall))
            CollectorSettings.Ensure(typeof(Program).Assembly);

        // The process may have begun anew until here.
        foreach (var warning in warnings.Concat(IneffectiveSettings.Find(settings)))
            await invocation.Cli.Error.WriteLineAsync($"Warning: {warning}").ConfigureAwait(false);
        NomadDataDirectory.ThrowIfFound(settings.DataDir);
        manager.LimitWait(settings, invocation.Cli.Time);
        var tokenFile = invocation.Flags.Text("join-token-file") is { } named && invocation.Cli.FullPath(named) is var path && File.Exists(path) ? path : null;
        var joinToken = tokenFile is null ? invocation.Setting("join-token") : TextFile.Read(tokenFile, tokenFile).Trim();
        await UnusedRegion.SetAsideAsync(settings, joinToken is not null, invocation.Cli.Out, invocation.Cli.Time, invocation.Cancellation)
            .ConfigureAwait(false);
        var (advertise, bind) = (settings.AdvertiseAddress, AgentAddresses.Bind(settings.BindAddress));
        await AddressWait.WaitAsync(settings, () => AgentAddresses.Advertise(advertise, bind), invocation.Cli.Out, invocation.Cli.Time, invocation.Cancellation).ConfigureAwait(false);
        settings = await AutomaticTls.PrepareAsync(settings, joinToken, invocation.Cli.Out, invocation.Cli.Time, invocation.Cancellation).ConfigureAwait(false);
        if (tokenFile is not null)
            File.Delete(tokenFile);
        foreach (var warning in AkkaKeys.FindIgnored(settings))
            await invocation.Cli.Error.WriteLineAsync($"Warning: {warning}").ConfigureAwait(false);

        settings = FirstToken.Prepare(settings);

        // Programs that the agent starts inherit what is left.
        foreach (var secret in (string[])["ACTORS_JOIN_TOKEN", "NOMAD_TOKEN", ServiceManager.SocketVariable]) Environment.SetEnvironmentVariable(secret, null);
        var files = invocation.Flags.List("config");
        return await AgentHost.RunAsync(settings, files, invocation.Cli.Out, manager, invocation.Cli.Time, invocation.Cancellation).ConfigureAwait(false);
    }

    /// <summary>The settings: defaults, then the files in order, then the flags.</summary>
    /// <param name="invocation">The command.</param>
    /// <param name="warnings">Gets what the files say that has no effect.</param>
    /// <exception cref="HoconException">A file isn't HOCON.</exception>
    /// <exception cref="ConfigException">A file says something that can't be.</exception>
    /// <exception cref="UsageException">A flag says something that can't be.</exception>
    public static AgentSettings Settings(Invocation invocation, List<string> warnings)
    {
        var flags = invocation.Flags;
        var settings = new AgentSettings();
        if (flags.IsOn("dev"))
        {
            var client = settings.Client with { CloudMetadata = "", StrictContainers = false, Networks = settings.Client.Networks with { Firewall = false } };
            settings = settings with { Dev = true, ServerEnabled = true, ClientEnabled = true, BindAddress = "127.0.0.1", Client = client };
            settings = settings.WithDriver(MockDriver.DriverName, new JsonObject { ["enabled"] = true });
        }

        try
        {
            settings = SettingsReader.Read(settings, flags.List("config"), invocation.Cli.FullPath, invocation.Cli.Variable, warnings.Add);
        }
        catch (AgentException e)
        {
            throw new UsageException(e.Message);
        }

        settings = settings with
        {
            ServerEnabled = flags.Choice("server") ?? settings.ServerEnabled,
            ClientEnabled = flags.Choice("client") ?? settings.ClientEnabled,
            DataDir = flags.Text("data-dir") ?? settings.DataDir,
            BindAddress = flags.Text("bind") ?? settings.BindAddress,
            AdvertiseAddress = flags.Text("advertise") ?? settings.AdvertiseAddress,
            HttpPort = Port(flags, "http-port") ?? settings.HttpPort,
            RpcPort = Port(flags, "rpc-port") ?? settings.RpcPort,
            ClusterPort = Port(flags, "cluster-port") ?? settings.ClusterPort,
            RaftPort = Port(flags, "raft-port") ?? settings.RaftPort,
            Name = flags.Text("node-name") ?? settings.Name,
            Region = flags.Text("region") ?? settings.Region,
            Datacenter = flags.Text("dc") ?? settings.Datacenter,
            AutomaticTls = invocation.Setting("tls") is { } tls ? tls == "true" : settings.AutomaticTls,
        };
        foreach (var (name, value) in invocation.Cli.Telemetry)
            settings = settings.WithTelemetry(name, value);
        if (flags.Text("log-level") is { } level)
            settings = settings with { LogLevel = SettingsSchema.LogLevels.TryGetValue(level.ToLowerInvariant(), out var found) ? found : throw new UsageException($"-log-level: found \"{level}\", expected one of {string.Join(", ", SettingsSchema.LogLevels.Keys)}") };
        if (flags.Text("plugin-dir") is { } plugins) settings = settings with { Client = settings.Client with { PluginDir = plugins } };
        if (flags.Number("bootstrap-expect") is { } expect)
            settings = settings with { Server = settings.Server with { BootstrapExpect = expect is >= 1 and <= 9 ? (int)expect : throw new UsageException($"-bootstrap-expect: found {expect}, expected 1 to 9") } };
        if (invocation.Setting("resolve-tags") is { } resolves)
            settings = settings with { Server = settings.Server with { Images = settings.Server.Images with { ResolvesTags = resolves == "true" } } };
        if (invocation.Setting("cloud-metadata") == "false")
            settings = settings with { Client = settings.Client with { CloudMetadata = "" } };
        if (invocation.Setting("firewall") is { } firewall)
            settings = settings with { Client = settings.Client with { Networks = settings.Client.Networks with { Firewall = firewall == "true" } } };
        if (flags.IsOn("accept-data-loss"))
            settings = settings with { Server = settings.Server with { Storage = settings.Server.Storage with { AcceptDataLoss = true } } };
        if (Addresses(flags, "servers") is { Count: > 0 } servers)
            settings = settings with { Client = settings.Client with { Servers = servers } };
        if ((IReadOnlyList<string>)[.. Addresses(flags, "join"), .. Addresses(flags, "seeds")] is { Count: > 0 } seeds)
            settings = settings with { Server = settings.Server with { Seeds = seeds } };
        return Checked(settings);
    }

    // What no single key can be wrong about, but several together can.
    private static AgentSettings Checked(AgentSettings settings)
    {
        if (!settings.ServerEnabled && !settings.ClientEnabled)
            throw new UsageException("an agent must be a server, a client or both. Set -dev, -server or -client, or enable them in a -config file");
        if (TelemetryExport.Problem(settings.Telemetry) is { } problem)
            throw new UsageException(problem);
        if (settings.DataDir is null && !settings.Dev)
            throw new UsageException("an agent needs a data directory. Set -data-dir, or data-dir in its configuration");
        if (settings is { ClientEnabled: true, ServerEnabled: false, Client.Servers.Count: 0 })
            throw new UsageException("a client needs a server to connect to. Set -servers host:4647, or client.servers in its configuration");
        if (!settings.IsStorageChosen && (settings.Server is { BootstrapExpect: > 1 } or { Seeds.Count: > 0 }))
            settings = settings with { Server = settings.Server with { Storage = settings.Server.Storage with { Kind = StorageKind.Raft } } };
        if (settings.Server is { BootstrapExpect: > 1, Storage.Kind: StorageKind.Sqlite })
            throw new UsageException("SQLite supports only one server. For several servers, set server.storage.kind to raft (their default) or postgresql");
        if (settings.Server.Storage is { Kind: StorageKind.PostgreSql, ConnectionString: null })
            throw new UsageException("server.storage.kind = postgresql needs server.storage.connection-string");
        if (settings.Server.Acme is { EabKeyId.Length: > 0, EabHmacKey.Count: 0 } or { EabKeyId.Length: 0, EabHmacKey.Count: > 0 })
            throw new UsageException("server.acme.eab needs both key-id and hmac-key");
        if (settings.Client.MinDynamicPort > settings.Client.MaxDynamicPort)
            throw new UsageException($"client.min-dynamic-port {settings.Client.MinDynamicPort} is above client.max-dynamic-port {settings.Client.MaxDynamicPort}");
        if (DeviceSettings.FindMistake(settings.Client.Devices) is { } mistake)
            throw new UsageException(mistake);
        foreach (var (name, volume) in settings.Client.HostVolumes)
        {
            if (volume.Path.Length == 0)
                throw new UsageException($"client.host-volumes.{name} needs a path");
        }

        return settings;
    }

    private static int? Port(ParsedFlags flags, string name) => flags.Number(name) switch
    {
        null => null,
        >= 0 and <= MaxPort and var port => (int)port,
        var port => throw new UsageException($"-{name}: found {port}, expected 0 to {MaxPort}"),
    };

    /// <summary>The addresses that a flag lists, each given by itself or several with commas.</summary>
    /// <exception cref="UsageException">One is none.</exception>
    public static IReadOnlyList<string> Addresses(ParsedFlags flags, string name)
    {
        var addresses = flags.List(name).SelectMany(text => text.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)).ToList();
        return addresses.Find(address => !ConfigKey.IsHostAndPort(address)) is { } wrong ? throw new UsageException($"-{name}: found \"{wrong}\", expected host:port") : addresses;
    }
}
