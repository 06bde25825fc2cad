using System.Text;
using Actors.Testing;
using Actors.Testing.Tiers;

namespace Actors.Cli.Tests.Agents;

/// <summary>Access control and variables on a real agent, from the first token to a task that reads its variable.</summary>
[Needs(Need.Time)]
public sealed class AccessJourney
{
    private const string Secret = "planted-secret-7f3a";

    private const string Job = """
        job "reader" {
          type = "batch"
          group "g" {
            task "read" {
              driver = "raw_exec"
              config {
                command = "/bin/sh"
                args    = ["-c", "test \"$(cat secrets/password)\" = \"$(printf 'planted-secret-%s' 7f3a)\" && test \"$PASSWORD\" = \"$(cat secrets/password)\" && test -n \"$NOMAD_TOKEN\" && echo right && exec sleep 1000"]
              }
              identity {
                env  = true
                file = true
              }
              secret "own" {
                provider = "nomad"
                path     = "nomad/jobs/reader"
              }
              env {
                PASSWORD = "${secret.own.password}"
              }
              template {
                destination = "secrets/password"
                data        = "{{ with nomadVar \"nomad/jobs/reader\" }}{{ .password }}{{ end }}"
              }
              resources {
                cpu    = 20
                memory = 16
              }
            }
          }
        }
        """;

    [Fact]
    public async Task A_region_is_protected_and_a_task_reads_its_own_variable()
    {
        using var folder = new TemporaryFolder("pbm-access-");
        await File.WriteAllTextAsync(
            folder.At("acl.hocon"), $"actors {{ acl.enabled = true, client.stop-tasks-on-shutdown = true, audit.file = \"{folder.At("audit.log")}\" }}");
        await File.WriteAllTextAsync(folder.At("reader.nomad.hcl"), Job);
        await File.WriteAllTextAsync(folder.At("policy.hcl"), "namespace \"default\" { policy = \"read\" }");
        var ports = FreePorts.Take(3);
        await using var agent = PbmProcess.Start([
            "agent", "-dev", "-data-dir", folder.At("data"), "-config", folder.At("acl.hocon"), "-http-port", $"{ports[0]}", "-rpc-port", $"{ports[1]}", "-cluster-port", $"{ports[2]}"]);
        Task<(int ExitCode, string Output)> PbmAsync(string token, params string[] args) => PbmProcess.RunAsync(
            args, new Dictionary<string, string> { ["NOMAD_ADDR"] = $"http://127.0.0.1:{ports[0]}", ["NOMAD_TOKEN"] = token }, TimeSpan.FromSeconds(120));

        var (exitCode, management) = (1, "");
        await Eventually.IsSoAsync(
            async () => ((exitCode, management) = await PbmAsync("", "acl", "bootstrap", "-t", "{{.SecretID}}")).exitCode == 0,
            "the region is bootstrapped",
            RunningAgent.Patience);
        management = management.Trim();
        Assert.Equal(1, (await PbmAsync("", "status")).ExitCode);
        Assert.Equal(0, (await PbmAsync(management, "acl", "policy", "apply", "readers", folder.At("policy.hcl"))).ExitCode);
        var reader = (await PbmAsync(management, "acl", "token", "create", "-policy", "readers", "-t", "{{.SecretID}}")).Output.Trim();

        Assert.Equal(0, (await PbmAsync(management, "var", "put", "nomad/jobs/reader", $"password={Secret}")).ExitCode);
        var denied = await PbmAsync(reader, "var", "get", "nomad/jobs/reader");
        Assert.Contains("Permission denied", denied.Output, StringComparison.Ordinal);
        Assert.Contains("Permission denied", (await PbmAsync(reader, "run", folder.At("reader.nomad.hcl"))).Output, StringComparison.Ordinal);

        var run = await PbmAsync(management, "run", "-detach", folder.At("reader.nomad.hcl"));
        Assert.True(run.ExitCode == 0, run.Output);
        await Eventually.IsSoAsync(
            async () => (await PbmAsync(management, "alloc", "logs", "-job", "reader")).Output.Contains("right", StringComparison.Ordinal),
            "the task reads its variable",
            RunningAgent.Patience);
        Assert.Contains("this needs alloc-exec", (await PbmAsync(reader, "alloc", "exec", "-job", "reader", "true")).Output, StringComparison.Ordinal);

        // The task reaches the API through its own socket, and no further than its own variables.
        var secrets = Path.GetDirectoryName(Directory.EnumerateFiles(folder.At("data"), "nomad_token", SearchOption.AllDirectories).Single())!;
        var token = await File.ReadAllTextAsync(Path.Combine(secrets, "nomad_token"));
        async Task<(int ExitCode, string Output)> AskAsync(string secret, params string[] args) => await PbmProcess.RunAsync(
            args, new Dictionary<string, string> { ["NOMAD_ADDR"] = $"unix://{secrets}/api.sock", ["NOMAD_TOKEN"] = secret }, TimeSpan.FromSeconds(120));
        Assert.Equal((0, $"{Secret}\n"), await AskAsync(token, "var", "get", "-item", "password", "nomad/jobs/reader"));
        Assert.Contains("Permission denied", (await AskAsync(token, "var", "get", "nomad/jobs/other")).Output, StringComparison.Ordinal);
        Assert.Contains("needs a token", (await AskAsync("", "status")).Output, StringComparison.Ordinal);

        // What people and programs see of the job.
        foreach (var seen in (string[][])[["plan", folder.At("reader.nomad.hcl")], ["inspect", "reader"], ["alloc", "status", "-json"], ["why", "reader"], ["operator", "api", "/v1/allocations?task_states=true"], ["operator", "api", "/v1/metrics?format=prometheus"]])
        {
            var output = (await PbmAsync(management, seen)).Output;
            Assert.False(output.Contains(Secret, StringComparison.Ordinal) || output.Contains(token, StringComparison.Ordinal), $"{string.Join(' ', seen)}: {output}");
        }

        // What other users of the machine see: arguments of processes, and files that they can reach.
        foreach (var process in Directory.EnumerateDirectories("/proc").Where(path => int.TryParse(Path.GetFileName(path), out _)))
            Assert.False(ReadArguments(process) is { } arguments && (arguments.Contains(Secret, StringComparison.Ordinal) || arguments.Contains(token, StringComparison.Ordinal)), process);
        foreach (var file in Directory.EnumerateFiles(secrets))
            Assert.False(IsReachable(file), $"{file} is readable for everybody");

        // Only the task's own secrets directory has it.
        var found = Directory.EnumerateFiles(folder.Path, "*", new EnumerationOptions { RecurseSubdirectories = true, AttributesToSkip = FileAttributes.ReparsePoint })
            .Where(file => !file.Contains("/secrets/", StringComparison.Ordinal) && !file.EndsWith(".lock", StringComparison.Ordinal) && Contains(file, Secret, management, token)).ToList();
        Assert.True(found.Count == 0, string.Join("\n", found));
        Assert.DoesNotContain(Secret, agent.Output, StringComparison.Ordinal);
        Assert.DoesNotContain(management, agent.Output, StringComparison.Ordinal);

        // The task would outlive an agent that is killed.
        await agent.StopAsync(RunningAgent.Patience);
    }

    private static string? ReadArguments(string process)
    {
        try
        {
            return File.ReadAllText(Path.Combine(process, "cmdline"));
        }
        catch (IOException)
        {
            // It has ended meanwhile.
            return null;
        }
    }

    /// <summary>Whether users other than the owner can read a file: its own mode and those of all directories above count.</summary>
    private static bool IsReachable(string file)
    {
        if (!new FileInfo(file).UnixFileMode.HasFlag(UnixFileMode.OtherRead)) return false;
        for (var directory = Path.GetDirectoryName(file); directory is not null; directory = Path.GetDirectoryName(directory))
            if (!new DirectoryInfo(directory).UnixFileMode.HasFlag(UnixFileMode.OtherExecute)) return false;
        return true;
    }

    private static bool Contains(string file, params string[] secrets)
    {
        using var copy = new MemoryStream();
        try
        {
            using var stream = new FileStream(file, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
            stream.CopyTo(copy);
        }
        catch (FileNotFoundException)
        {
            // The running agent has renamed a temporary file meanwhile.
            return false;
        }

        var bytes = copy.GetBuffer().AsSpan(0, (int)copy.Length);
        foreach (var secret in secrets)
        {
            if (bytes.IndexOf(Encoding.UTF8.GetBytes(secret)) >= 0) return true;
        }

        return false;
    }
}
