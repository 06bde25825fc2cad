namespace Actors.Commands;

/// <summary>Names the equivalent of a command line that users of Docker Compose type.</summary>
internal static class ComposeHabits
{
    /// <param name="args">A command line that was not understood.</param>
    /// <returns>A sentence, or null if it does not look like one of Docker Compose.</returns>
    public static string? Advice(IReadOnlyList<string> args)
    {
        var words = args.SkipWhile(word => word is "docker" or "compose" or "docker-compose").ToList();
        var isCompose = words.Count < args.Count;
        var equivalent = words.FirstOrDefault() switch
        {
            "ps" or "ls" or "top" => "pbm status [job]",
            "down" or "rm" or "kill" => "pbm stop <job>. Volumes stay until: pbm volume delete <name>",
            "build" or "create" => "pbm up",
            "pull" => "pbm up -pull",
            "run" when isCompose || words.Count(word => !word.StartsWith('-')) > 2 || words.Contains("--rm") => "pbm exec -new <job> <service> <command>",
            "exec" when isCompose || words.Exists(word => word is "-it" or "-T") => "pbm exec <job> <service> <command>. It detects a terminal",
            "up" when isCompose || words.Exists(word => word is "--file" or "--project-name") => "pbm up [-f <file>] [-env-file <file>] [-p <name>]",
            "logs" when isCompose => "pbm logs <job> [service]",
            "stop" or "start" or "restart" or "scale" when isCompose => $"pbm job {words[0]} <job>",
            _ => null,
        };
        return equivalent is not null ? $"For \"docker compose {words[0]}\", use: {equivalent}"
            : isCompose || words is ["-f" or "-p" or "--file" or "--env-file" or "--profile", ..]
                ? "To run a compose file, use: pbm up [-f <file>] [-env-file <file>] [-p <name>] [-profile <name>]"
                : null;
    }
}
