using System.Diagnostics;
using System.Globalization;
using System.Text;
using Actors.Testing;
using Microsoft.AspNetCore.Http;

namespace Actors.Cli.Tests.Following;

/// <summary>One repository, served by git's own HTTP server program behind a password.</summary>
internal sealed class GitServer : LoopbackServer
{
    public const string Password = "t0ken-of-the-repository";

    private readonly TemporaryFolder _folder = new("pbm-git-");

    public GitServer()
    {
        Git("init", "-q", "--bare", "-b", "main", _folder.At("jobs.git"));
        Git("-C", _folder.At("jobs.git"), "config", "uploadpack.allowFilter", "true");
        Git("init", "-q", "-b", "main", _folder.At("work"));
    }

    public string Url => $"http://{Host}/jobs.git";

    /// <summary>Requests get no answer.</summary>
    public bool Hangs { get; set; }

    /// <summary>How many requests git's program has answered.</summary>
    public int Requests { get; private set; }

    /// <summary>Makes clones with a kind of filter fail, such as <c>blob:limit</c>.</summary>
    public void RefuseFilter(string kind) => Git("-C", _folder.At("jobs.git"), "config", $"uploadpackfilter.{kind}.allow", "false");

    /// <summary>A path in the working copy.</summary>
    public string At(string path) => _folder.At("work", path);

    /// <summary>Commits and pushes files. One without text is deleted.</summary>
    /// <returns>The commit's short ID.</returns>
    public string Push(string subject, params (string Path, string? Text)[] files)
    {
        foreach (var (path, text) in files)
        {
            Directory.CreateDirectory(Path.GetDirectoryName(At(path))!);
            if (text is null) File.Delete(At(path));
            else File.WriteAllText(At(path), text);
        }

        Git("-C", At(""), "add", "-A");
        Git("-C", At(""), "-c", "user.name=Tester", "-c", "user.email=tester@example.com", "commit", "-q", "--allow-empty", "-m", subject);
        Git("-C", At(""), "push", "-q", "--force", _folder.At("jobs.git"), "main");
        return Git("-C", At(""), "rev-parse", "--short=7", "HEAD");
    }

    /// <summary>Drops commits, so that the next push rewrites the history.</summary>
    public void ResetTo(string commit) => Git("-C", At(""), "reset", "-q", "--hard", commit);

    public override async ValueTask DisposeAsync()
    {
        await base.DisposeAsync();
        _folder.Dispose();
    }

    protected override async Task HandleAsync(HttpContext context)
    {
        var (request, response) = (context.Request, context.Response);
        if (Hangs) await Task.Delay(Timeout.Infinite, context.RequestAborted);
        if (request.Headers.Authorization != $"Basic {Convert.ToBase64String(Encoding.UTF8.GetBytes($"git:{Password}"))}")
        {
            (response.StatusCode, response.Headers.WWWAuthenticate) = (401, "Basic realm=\"git\"");
            return;
        }

        if (request.Path.StartsWithSegments("/moved.git"))
        {
            response.Redirect($"{Url}/info/refs{request.QueryString}");
            return;
        }

        Requests++;
        var start = Command("http-backend");
        start.RedirectStandardInput = true;
        foreach (var (name, value) in new[]
        {
            ("GIT_PROJECT_ROOT", _folder.Path), ("GIT_HTTP_EXPORT_ALL", "1"), ("REQUEST_METHOD", request.Method), ("PATH_INFO", request.Path.Value), ("QUERY_STRING", request.QueryString.Value?.TrimStart('?')),
            ("CONTENT_TYPE", request.ContentType), ("HTTP_CONTENT_ENCODING", request.Headers.ContentEncoding.ToString()), ("GIT_PROTOCOL", request.Headers["Git-Protocol"].ToString()),
        })
        {
            start.Environment[name] = value ?? "";
        }

        using var backend = Process.Start(start)!;
        await request.Body.CopyToAsync(backend.StandardInput.BaseStream);
        backend.StandardInput.Close();
        using var output = new MemoryStream();
        await backend.StandardOutput.BaseStream.CopyToAsync(output);
        var answer = output.ToArray();
        var end = answer.AsSpan().IndexOf("\r\n\r\n"u8);
        foreach (var header in Encoding.ASCII.GetString(answer, 0, end).Split("\r\n").Select(line => line.Split(": ", 2)))
        {
            if (header[0] == "Status") response.StatusCode = int.Parse(header[1][..3], CultureInfo.InvariantCulture);
            else response.Headers[header[0]] = header[1];
        }

        await response.Body.WriteAsync(answer.AsMemory(end + 4));
    }

    private static ProcessStartInfo Command(params string[] arguments) =>
        new("git", arguments) { RedirectStandardOutput = true, Environment = { ["GIT_CONFIG_GLOBAL"] = "/dev/null", ["GIT_CONFIG_NOSYSTEM"] = "1" } };

    private static string Git(params string[] arguments)
    {
        using var git = Process.Start(Command(arguments))!;
        var output = git.StandardOutput.ReadToEnd();
        git.WaitForExit();
        Assert.True(git.ExitCode == 0, $"git {string.Join(' ', arguments)}");
        return output.Trim();
    }
}
