using Actors.Testing;

namespace Actors.Windows.Tests;

[CollectionDefinition(nameof(Wine))]
public sealed class WineCollection : ICollectionFixture<Wine>;

/// <summary>A Windows of its own, with the zip of pbm unpacked in <c>C:\Program Files</c>.</summary>
public sealed class Wine : IAsyncLifetime
{
    public const string Home = @"C:\Program Files\Actors";
    public const string Pbm = $@"{Home}\pbm.exe";

    /// <summary>Without this variable at 0, the runtime crashes under Wine when it frees generated code.</summary>
    public const string WriteXorExecute = "DOTNET_EnableWriteXorExecute";

    private readonly TemporaryFolder _prefix = new("wine-");

    /// <summary>What <c>tests/run</c> has built for Windows.</summary>
    public static string Built => Environment.GetEnvironmentVariable("ACTORS_WINDOWS") ?? throw new InvalidOperationException("Use: tests/run -long windows");

    private Dictionary<string, string> Variables => new() { ["WINEPREFIX"] = _prefix.Path, ["WINEDEBUG"] = "-all", [WriteXorExecute] = "0" };

    public async Task InitializeAsync()
    {
        // What Wine starts first lives on, and must not hold the output of a test. Without the overrides, it offers to download Mono and Gecko.
        // It then starts again, so that services get the variable, and not the overrides: .NET needs mscoree.
        const string Boot = $"""
            exec >"$WINEPREFIX/boot.log" 2>&1
            WINEDLLOVERRIDES='mscoree=;mshtml=' wine winecfg -v win10 &&
              wine reg add 'HKLM\System\CurrentControlSet\Control\Session Manager\Environment' /v {WriteXorExecute} /d 0 /f &&
              wineserver -w && wineserver -p && wine cmd /c exit
            """;
        await EndAsync(PbmProcess.StartProgram("/bin/sh", ["-c", Boot], Variables));
        await System.IO.Compression.ZipFile.ExtractToDirectoryAsync(Directory.GetFiles(Built, "*.zip").Single(), PathOf(@"C:\Program Files"));
    }

    public string PathOf(string onDriveC) => _prefix.At("drive_c", onDriveC[3..].Replace('\\', '/'));

    public PbmProcess Start(params string[] command) => PbmProcess.StartProgram("wine", command, Variables);

    /// <summary>Starts a program whose children outlive it. They would keep a pipe open, so its output goes to a file.</summary>
    public PbmProcess StartLogged(string log, params string[] command) =>
        // It stands for another machine, so builds of the test must not take its share of the cores.
        PbmProcess.StartProgram("/bin/sh", ["-c", "exec setsid wine \"$@\" >>\"$0\" 2>&1", log, .. command], Variables);

    public Task<string> RunAsync(params string[] command) => EndAsync(Start(command));

    public static async Task<string> EndAsync(PbmProcess process)
    {
        await using (process)
        {
            Assert.True(await process.EndAsync(TimeSpan.FromMinutes(15)) == 0, process.Output);
            return process.Output;
        }
    }

    public async Task DisposeAsync()
    {
        await EndAsync(PbmProcess.StartProgram("/bin/sh", ["-c", "wineserver -k; wineserver -w"], Variables));
        _prefix.Dispose();
    }
}
