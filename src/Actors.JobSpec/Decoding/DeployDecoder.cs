using Actors.Contracts.Collections;
using Actors.Contracts.Jobs;
using Actors.Contracts.Volumes;
using Actors.Ingress;

namespace Actors.JobSpec.Decoding;

/// <summary>The settings of <c>pbm up</c>.</summary>
internal static class DeployDecoder
{
    private const int MaxPort = 65535;

    public static DeploySettings Settings(BlockReader b) => Common(b) with
    {
        Input = b.Text("input"),
        Environments = b.ByLabel("environment", "Environments", Common),
        Preview = b.One("preview", "Preview", Preview),
    };

    private static PreviewSettings Preview(BlockReader b) => new()
    {
        Namespace = b.Text("namespace"),
        Context = b.Text("context"),
        Login = Checked(b, "login", user => RuleReader.Users(user)),
        Allow = Checked(b, "allow", block => RuleReader.Network(block)),
        Public = b.Flag("public"),
        DataFrom = b.Text("data_from"),
        Expires = b.Duration("expires"),
        Max = Within(b, "max", 1, int.MaxValue),
        DiskMb = Within(b, "disk", 1, int.MaxValue),
        Services = b.ByLabel("service", "Services", service => Service(service, PreviewAddresses.FindMistake)),
    };

    private static DeploySettings Common(BlockReader b) => new()
    {
        Name = b.Text("name"),
        Namespace = b.Text("namespace"),
        Confined = b.Flag("confined"),
        Context = b.Text("context"),
        Rollback = b.Flag("rollback"),
        Login = Checked(b, "login", user => RuleReader.Users(user)),
        Allow = Checked(b, "allow", block => RuleReader.Network(block)),
        Dashboard = Dashboard(b),
        Otlp = Otlp(b),
        Variables = b.TextMap("variables"),
        Build = b.One("build", "Build", BuildSettings.Decode),
        AppHost = b.Text("apphost", "AppHost"),
        LeaveOut = b.Texts("leave_out"),
        SharedVolumes = b.Texts("shared_volumes"),
        Services = b.ByLabel("service", "Services", service => Service(service, AddressCheck.FindMistake)),
    };

    private static ServiceSettings Service(BlockReader b, Func<string, string?> findMistakeInAddress) => new()
    {
        Count = Within(b, "count", 0, int.MaxValue),
        Scale = ScaleSettings.Decode(b),
        Address = CheckedText(b, "address", findMistakeInAddress),
        Redirect = CheckedText(b, "redirect", AddressCheck.FindMistakeInRedirect),
        Strip = Path(b, "strip", "/api"),
        Drain = UpToAnHour(b, "drain"),
        Health = Path(b, "health", "/health"),
        Port = Within(b, "port", 1, MaxPort),
        Cpu = Within(b, "cpu", 1, int.MaxValue),
        Memory = Within(b, "memory", 10, int.MaxValue),
        Gpu = Gpu(b),
        Devices = b.Texts("devices"),
        ListsDevices = b.Has("devices"),
        Env = b.TextMap("env"),
        Secrets = Secrets(b),
        Schedules = Schedules(b),
        Sticky = Sticky(b),
        Protocol = OneOf(b, "protocol", "http", "h2c", "https", "tcp"),
        StopTimeout = UpToAnHour(b, "stop_timeout"),
        KeyRing = b.Flag("key_ring"),
        Discovery = b.Flag("discovery"),
        Migrate = b.Flag("migrate"),
        LocalPort = Within(b, "local_port", 1, MaxPort),
        Run = OneOf(b, "run", ServiceSettings.Always, ServiceSettings.Once),
        Volume = Volume(b),
        Keep = b.Texts("keep"),
        Disposable = b.Texts("disposable"),
        Rebalance = b.Flag("rebalance"),
        DataName = b.Text("data_name"),
        Backup = b.One("backup", null, Backup),
        Standby = Standby(b),
        Build = b.Text("build"),
        BuildEnv = b.TextMap("build_env"),
        Output = b.Text("output"),
        Image = b.Text("image"),
        Connection = VariableName(b, "connection", b.Text("connection")),
    };

    /// <param name="read">Throws a <see cref="FormatException"/> for an invalid item.</param>
    private static EquatableList<string> Checked(BlockReader b, string key, Action<string> read)
    {
        var items = b.Texts(key);
        try
        {
            foreach (var item in items) read(item);
        }
        catch (FormatException e)
        {
            b.Context.Diagnostics.Error(DiagnosticCodes.OutOfRange, b.RangeOf(key), $"{key}: {e.Message}");
        }

        return items;
    }

    // Every command in the folder reads the file, so only a deployment that uses an invalid address is refused.
    private static string CheckedText(BlockReader b, string key, Func<string, string?> findMistake)
    {
        var text = b.Text(key);
        if (findMistake(text) is { } mistake) b.Context.Diagnostics.Warning(DiagnosticCodes.OutOfRange, b.RangeOf(key), $"{key}: {mistake}");
        return text;
    }

    private static StandbySetting? Standby(BlockReader b)
    {
        var text = b.Text("standby");
        var standby = StandbySetting.Parse(text);
        if (standby is null && text.Length > 0) Expected(b, "standby", StandbySetting.Expected, text);
        return standby;
    }

    private static GpuSetting? Gpu(BlockReader b)
    {
        var text = b.Text("gpu");
        var gpu = GpuSetting.Parse(text);
        if (gpu is null && text.Length > 0) Expected(b, "gpu", GpuSetting.Expected, text);
        return gpu;
    }

    private static string Dashboard(BlockReader b)
    {
        var address = b.Text("dashboard");
        if (address.Length > 0 && address.Split("://") is not ["http" or "https", not ""])
            Expected(b, "dashboard", "a URL such as https://traces.example.com", address);
        return address;
    }

    private static string Otlp(BlockReader b)
    {
        var text = b.Text("otlp");
        if (text.Length > 0 && !(Uri.TryCreate(text, UriKind.Absolute, out var url) && url.Scheme is "http" or "https"))
            Expected(b, "otlp", "a URL such as http://collector.example.com:4318", text);
        else if (text.Length > 0 && b.Text("dashboard").Length > 0)
            b.Context.Diagnostics.Error(DiagnosticCodes.Conflict, b.RangeOf("otlp"), "otlp: programs send to one place. Remove otlp or dashboard");
        return text;
    }

    private static BackupSettings Backup(BlockReader b)
    {
        var backup = HostVolumeDecoder.Backup(b);
        foreach (var (_, text) in HostVolumeValidator.ProblemsOf(backup))
            b.Context.Diagnostics.Error(DiagnosticCodes.OutOfRange, b.Head, $"backup: {text}");
        return backup;
    }

    private static EquatableList<string> Secrets(BlockReader b)
    {
        var names = b.Texts("secrets");
        if (names.Contains(""))
            Expected(b, "secrets", "the name of an environment variable", "");
        return names.Map(name => VariableName(b, "secrets", name));
    }

    private static EquatableMap<ScheduledCommand> Schedules(BlockReader b)
    {
        var schedules = b.ByLabel("schedule", "Schedules", block => new ScheduledCommand(block.Text("cron"), block.Text("time_zone"), block.Texts("command")));
        foreach (var (name, schedule) in schedules)
        {
            if (schedule.FindProblem(name) is { } problem)
                b.Context.Diagnostics.Error(DiagnosticCodes.OutOfRange, b.RangeOf("schedule"), $"schedule \"{name}\": {problem}");
        }

        return schedules;
    }

    // It is written into a file of NAME=value lines, through a template.
    private static string VariableName(BlockReader b, string key, string name)
    {
        if (name.StartsWith('#') || name.Any(c => c is '=' or '{' || char.IsWhiteSpace(c) || char.IsControl(c)))
            Expected(b, key, "a name without blanks, = and {, that does not begin with #", name);
        return name;
    }

    private static string Sticky(BlockReader b)
    {
        var sticky = b.Text("sticky");
        if (sticky is not ("" or "cookie" or "ip" or ServiceSettings.NotSticky) && sticky.Split(':') is not ["header", not ""])
            Expected(b, "sticky", "cookie, ip, header:<name> or none", sticky);
        return sticky;
    }

    private static string Volume(BlockReader b)
    {
        var written = b.Text("volume");
        var parts = written.Split('/', '\\').Where(part => part is not ("" or ".")).ToList();
        if (parts.Contains("..") || written.AsSpan().ContainsAny(':', '$') || (parts.Count == 0 && written.StartsWith('/')))
            Expected(b, "volume", "a folder such as \"Data\", \".\" or \"/var/data\"", written);
        return parts.Count == 0 && written.Length > 0 ? "." : (written.StartsWith('/') ? "/" : "") + string.Join('/', parts);
    }

    private static string OneOf(BlockReader b, string key, params string[] values)
    {
        var text = b.Text(key);
        if (text.Length > 0 && !values.Contains(text))
            Expected(b, key, $"{string.Join(", ", values[..^1])} or {values[^1]}", text);
        return text;
    }

    private static void Expected(BlockReader b, string key, string expected, string found) =>
        b.Context.Diagnostics.Error(DiagnosticCodes.OutOfRange, b.RangeOf(key), $"{key}: expected {expected}, found \"{found}\"");

    private static string Path(BlockReader b, string key, string example)
    {
        var path = b.Text(key);
        if (path.Length > 0 && path[0] != '/')
            Expected(b, key, $"a path such as {example}", path);
        return path;
    }

    private static TimeSpan? UpToAnHour(BlockReader b, string key)
    {
        var time = b.Duration(key);
        if (time < TimeSpan.Zero || time > TimeSpan.FromHours(1))
            b.Context.Diagnostics.Error(DiagnosticCodes.OutOfRange, b.RangeOf(key), $"{key}: expected 0s to 1h");
        return time;
    }

    private static int? Within(BlockReader b, string name, int least, int most)
    {
        var number = b.Integer(name);
        if (number < least || number > most)
            b.Context.Diagnostics.Error(DiagnosticCodes.OutOfRange, b.RangeOf(name), most == int.MaxValue ? $"{name}: expected at least {least}, found {number}" : $"{name}: expected {least} to {most}, found {number}");
        return number;
    }
}
