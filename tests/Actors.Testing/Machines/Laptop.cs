namespace Actors.Testing.Machines;

/// <summary>A user outside the region, with contexts and an SSH key of their own.</summary>
public sealed class Laptop
{
    private readonly string _folder;
    private readonly Dictionary<string, string> _environment;
    private string? _program;

    private Laptop(string folder)
    {
        _folder = folder;
        _environment = new() { ["PATH"] = $"{folder}:{Environment.GetEnvironmentVariable("PATH")}", ["ACTORS_CONFIG_DIR"] = folder };
    }

    /// <summary>A configuration that keeps agents from asking anybody outside the test.</summary>
    public string SiteFile => PathOf("site.hocon");

    /// <summary>Where commands run; null: where the test does.</summary>
    public string? WorkingFolder { get; set; }

    public string KnownHostsFile => PathOf("known_hosts");

    public string PublicKey => File.ReadAllText(PathOf("key.pub"));

    /// <summary>The arguments of every call of ssh so far, one line each.</summary>
    public string[] SshCalls => File.ReadAllLines(PathOf("calls"));

    public static async Task<Laptop> CreateAsync(string folder)
    {
        var laptop = new Laptop(Directory.CreateDirectory(folder).FullName);
        await Programs.RunAsync("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", laptop.PathOf("key"));
        await File.WriteAllTextAsync(laptop.SiteFile, "actors.client.cloud-metadata = \"\"\n");
        await Programs.RunAsync("install", "-m", "755", Programs.Script("ssh"), laptop.PathOf("ssh"));
        return laptop;
    }

    public string PathOf(string file) => Path.Combine(_folder, file);

    /// <summary>Images are built by the engine of a machine, because the test has none.</summary>
    public void BuildOn(TestMachine machine) => BuildOn($"ssh://{machine.Destination}");

    public void BuildOn(string engine) => _environment["DOCKER_HOST"] = engine;

    /// <summary>Later commands use the <c>pbm</c> of a Debian package.</summary>
    public async Task InstallAsync(string package)
    {
        await Programs.RunAsync("dpkg", "--extract", package, PathOf("installed"));
        _program = PathOf("installed/usr/bin/pbm");
    }

    public PbmProcess Start(params string[] arguments)
    {
        var command = _program is null ? PbmProcess.CommandLineOf(arguments) : [_program, .. arguments];
        return PbmProcess.StartProgram("env", ["-C", WorkingFolder ?? ".", .. command], _environment);
    }

    public async Task<(int ExitCode, string Output)> TryRunAsync(params string[] arguments)
    {
        await using var pbm = Start(arguments);
        return (await pbm.EndAsync(TimeSpan.FromMinutes(15)), pbm.Output);
    }

    /// <exception cref="ProgramFailedException">It failed.</exception>
    public async Task<string> RunAsync(params string[] arguments)
    {
        var (exitCode, output) = await TryRunAsync(arguments);
        return exitCode == 0 ? output : throw new ProgramFailedException($"pbm {string.Join(' ', arguments)} ended with {exitCode}:\n{output}");
    }
}
