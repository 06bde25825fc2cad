// Builds pbm from this clone, and installs it as a .NET tool of the current user:
//
//   dotnet run src/install.cs [folder]
#:property PublishAot=false
#:property RunAnalyzers=false
#:property UseSharedCompilation=false

using System.Diagnostics;

const string Package = "Actors.Cli";

if (args.Length > 1 || args.Any(argument => argument.StartsWith('-')))
{
    Console.Error.WriteLine("Usage: dotnet run src/install.cs [folder]");
    return 2;
}

var sources = (string)AppContext.GetData("EntryPointFileDirectoryPath")!;
var clone = Path.GetFullPath("..", sources);
var packages = Path.Combine(clone, "artifacts", "install");
var home = Environment.GetEnvironmentVariable("DOTNET_CLI_HOME") ?? Environment.GetFolderPath(Environment.SpecialFolder.UserProfile);
var folder = Path.GetFullPath(args.FirstOrDefault() ?? Path.Combine(home, ".dotnet", "tools"));
string[] location = args.Length == 0 ? ["--global"] : ["--tool-path", folder];
var program = Path.Combine(folder, OperatingSystem.IsWindows() ? "pbm.exe" : "pbm");
var isInstalled = Directory.Exists(Path.Combine(folder, ".store", Package.ToLowerInvariant()));

if (File.Exists(program) && !isInstalled)
{
    Console.Error.WriteLine($"{program} is another program, such as Petabridge.Cmd. Choose another folder: dotnet run src/install.cs <folder>");
    return 1;
}

Console.WriteLine("Building pbm. The first build takes a few minutes.");
if (Directory.Exists(packages))
    Directory.Delete(packages, recursive: true);
RunDotnet("pack", "src/Actors.Cli", "-c", "Release", "-o", packages, "-p:RunAnalyzers=false", "-p:IncludeSymbols=false", "-p:RemembersCheckout=true");

// An update does nothing while the package version stays the same.
if (isInstalled)
    RunDotnet(["tool", "uninstall", Package, .. location]);
RunDotnet(["tool", "install", Package, "--source", packages, .. location]);

Console.WriteLine($"Installed {program}. Keep this clone: pbm builds the package for your servers from it.");
if (!IsOnPath())
{
    Console.WriteLine("Add its folder to your PATH, now and in your shell's profile:");
    Console.WriteLine($"  export PATH=\"{folder}:$PATH\"    # bash and zsh");
    Console.WriteLine($"  $env:PATH = \"{folder}{Path.PathSeparator}$env:PATH\"    # PowerShell");
}

Console.WriteLine("Next: pbm machine init root@<server>, or try it locally with: pbm quickstart");
return 0;

bool IsOnPath()
{
    var entries = (Environment.GetEnvironmentVariable("PATH") ?? "").Split(Path.PathSeparator);
    return entries.Any(entry => Path.IsPathRooted(entry) && Path.GetRelativePath(folder, entry) == ".");
}

void RunDotnet(params string[] arguments)
{
    var start = new ProcessStartInfo("dotnet", arguments) { WorkingDirectory = clone };

    // With these settings of its runtime, the compiler server needs a third less processor time. So this file is compiled without starting one.
    foreach (var setting in File.ReadLines(Path.Combine(sources, "packaging", "compiler.env")).Select(line => line.Split('=')))
        start.Environment[setting[0]] = setting[1];

    using var process = Process.Start(start)!;
    process.WaitForExit();
    if (process.ExitCode == 0)
        return;
    Console.Error.WriteLine($"Cannot install pbm, because this command failed: dotnet {string.Join(' ', arguments)}");
    Environment.Exit(1);
}
