using Actors.JobSpec;
using Actors.Testing;

namespace Actors.Cli.Tests.Deploy.FrontEnds;

public abstract class TestRepository : IDisposable
{
    protected const string Vite = """{ "scripts": { "build": "vite build" }, "devDependencies": { "vite": "^7" } }""";

    protected TemporaryFolder Folder { get; } = new("pbm-front-");

    public void Dispose()
    {
        Folder.Dispose();
        GC.SuppressFinalize(this);
    }

    protected static DeploySettings Parse(string settings)
    {
        var read = DeployFile.Parse(settings, DeployFile.Name);
        Assert.Empty(read.Diagnostics);
        return read.Settings!;
    }

    /// <returns>Its full path.</returns>
    protected string Write(string name, string text = "")
    {
        var path = Folder.At(name);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        File.WriteAllText(path, text);
        return path;
    }

    protected void WriteVite(string folder)
    {
        Write(Path.Combine(folder, "package.json"), Vite);
        Write(Path.Combine(folder, "index.html"));
    }

    /// <summary>Writes a program into the folder <c>tools</c>.</summary>
    protected void WriteTool(string name, string script = "")
    {
        var path = Write($"tools/{name}", $"#!/bin/sh\nset -e\n{script}\n");
        if (!OperatingSystem.IsWindows())
            File.SetUnixFileMode(path, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
    }
}
