using System.Globalization;

namespace Actors.Machine.Linux;

/// <param name="Id">The user's id.</param>
/// <param name="Groups">The ids of the further groups that it is in.</param>
public sealed record UserIds(int Id, int Group, IReadOnlyList<int> Groups);

/// <summary>The programs with which tasks get their session, network and user.</summary>
public static class LinuxPrograms
{
    /// <summary>The path of <c>setsid</c>, or null.</summary>
    public static string? Setsid { get; } = HostPrograms.Find("setsid");

    /// <summary>
    /// The words before a command that is to have the signals of a freshly started process. What is ignored stays so in
    /// every child: .NET ignores SIGPIPE (<c>yes | head</c> would not end), and a shell without a terminal starts what it
    /// sends to the background, as an agent may be, with SIGINT and SIGQUIT ignored. Empty where <c>env</c> can't do it
    /// (coreutils before 8.31).
    /// </summary>
    public static IReadOnlyList<string> FreshSignals { get; } = FindFreshSignals();

    /// <summary>The path of <c>env</c>: a task's own path variable may not lead to it.</summary>
    public static string Env { get; } = HostPrograms.Find("env") ?? "/usr/bin/env";

    /// <summary>The words before a command that joins a network namespace: only then does it become its user, who could not join it.</summary>
    /// <param name="network">The namespace's path.</param>
    /// <param name="user">The user; "": the agent's own.</param>
    /// <exception cref="MachineException">The program or the user is not there.</exception>
    public static IReadOnlyList<string> Enter(string network, string user)
    {
        var program = HostPrograms.Find("nsenter")
            ?? throw new MachineException("the program nsenter (util-linux) is not in PATH: a task can't join its group's network without it");
        if (user.Length == 0) return [program, $"--net={network}"];
        var ids = FindUser(user);
        return [program, $"--net={network}", $"--setuid={ids.Id}", $"--setgid={ids.Group}"];
    }

    /// <summary>The words before a command that becomes a user, with the groups that the user is in.</summary>
    /// <exception cref="MachineException">The program or the user is not there, or the agent may not.</exception>
    public static IReadOnlyList<string> Become(string user)
    {
        if (!Environment.IsPrivilegedProcess && user != Environment.UserName)
            throw new MachineException($"user: an agent that is not root can't run a task as \"{user}\"");
        if (!Environment.IsPrivilegedProcess) return [];
        var program = HostPrograms.Find("setpriv")
            ?? throw new MachineException("the program setpriv (util-linux) is not in PATH: a task can't run as another user without it");
        var ids = FindUser(user);
        return [program, $"--reuid={ids.Id}", $"--regid={ids.Group}", ids.Groups.Count == 0 ? "--clear-groups" : $"--groups={string.Join(',', ids.Groups)}"];
    }

    /// <summary>A user of this machine, by name or number, with or without a group: <c>user[:group]</c>.</summary>
    /// <exception cref="MachineException">There is none.</exception>
    public static UserIds FindUser(string name)
    {
        var parts = name.Split(':', 2);
        var entries = File.ReadLines("/etc/passwd").Select(line => line.Split(':')).Where(f => f.Length >= 4);
        var entry = entries.FirstOrDefault(f => f[0] == parts[0] || f[2] == parts[0]);
        var groups = File.ReadLines("/etc/group").Select(line => line.Split(':')).Where(f => f.Length >= 4).ToList();
        var id = entry is not null ? Number(entry[2]) : int.TryParse(parts[0], NumberStyles.None, CultureInfo.InvariantCulture, out var number)
            ? number
            : throw new MachineException($"user: there is no user \"{parts[0]}\" on this node");
        var group = parts.Length == 1
            ? entry is not null ? Number(entry[3]) : id
            : groups.FirstOrDefault(g => g[0] == parts[1] || g[2] == parts[1]) is { } named ? Number(named[2])
            : int.TryParse(parts[1], NumberStyles.None, CultureInfo.InvariantCulture, out var groupNumber) ? groupNumber
            : throw new MachineException($"user: there is no group \"{parts[1]}\" on this node");
        var further = entry is null ? [] : groups.Where(g => g[3].Split(',').Contains(entry[0])).Select(g => Number(g[2])).Where(g => g != group);
        return new UserIds(id, group, [.. further]);

        static int Number(string text) => int.Parse(text, CultureInfo.InvariantCulture);
    }

    private static IReadOnlyList<string> FindFreshSignals()
    {
        const string Reset = "--default-signal=INT,QUIT,PIPE";
        return HostPrograms.Find("env") is { } env && new HostCommand(env, Reset, "true").Succeeds() ? [env, Reset] : [];
    }
}
