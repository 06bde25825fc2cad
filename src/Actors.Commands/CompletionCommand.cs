using Actors.Commands.CommandLine;

namespace Actors.Commands;

/// <summary><c>pbm completion</c>: a script, because a shell cannot wait for .NET at each press of the Tab key.</summary>
internal static class CompletionCommand
{
    private const string ZshPrelude = """
        (( $+functions[compdef] )) || { autoload -Uz compinit && compinit; }
        autoload -Uz bashcompinit && bashcompinit

        """;

    public static Command Make() => new(
        "completion",
        "[bash|zsh|powershell]",
        """
        Print shell completion code. The default shell is bash.

          eval "$(pbm completion bash)"                                # in ~/.bashrc
          eval "$(pbm completion zsh)"                                 # in ~/.zshrc
          pbm completion powershell | Out-String | Invoke-Expression   # in $PROFILE
        """,
        [],
        0,
        1,
        Run,
        TalksToAgent: false);

    private static Task<int> Run(Invocation invocation)
    {
        var choices = Words(invocation.Cli.AgentCode).Select(choice => (choice.Name, string.Join(' ', choice.Words)));
        var script = invocation.Arguments.ElementAtOrDefault(0) switch
        {
            null or "bash" => WriteBash(choices),
            "zsh" => ZshPrelude + WriteBash(choices),
            "powershell" or "pwsh" => WritePowerShell(choices),
            var other => throw new UsageException($"found \"{other}\", expected bash, zsh or powershell"),
        };
        invocation.Cli.Out.Write(script.ReplaceLineEndings("\n"));
        return Task.FromResult(0);
    }

    // Both scripts skip each word that continues no command, such as an option or host:port.
    private static string WriteBash(IEnumerable<(string Name, string Words)> choices)
    {
        var cases = choices.Select(choice => $"    '{choice.Name}') list='{choice.Words}' ;;");
        return $$"""
            _pbm_choices() {
              case "$1" in
            {{string.Join('\n', cases)}}
                *) return 1 ;;
              esac
            }
            _pbm() {
              local name="" list="" longer i
              _pbm_choices ""
              for ((i = 1; i < COMP_CWORD; i++)); do
                longer="${name:+$name }${COMP_WORDS[i]}"
                if _pbm_choices "$longer"; then name=$longer; fi
              done
              COMPREPLY=($(compgen -W "$list" -- "${COMP_WORDS[COMP_CWORD]}"))
            }
            complete -o default -F _pbm pbm

            """;
    }

    private static string WritePowerShell(IEnumerable<(string Name, string Words)> choices)
    {
        var entries = choices.Select(choice => $"    '{choice.Name}' = '{choice.Words}'");
        return $$"""
            Register-ArgumentCompleter -Native -CommandName pbm, pbm.exe -ScriptBlock {
              param($word, $command, $cursor)
              $choices = @{
            {{string.Join('\n', entries)}}
              }
              $name = ''
              foreach ($element in $command.CommandElements) {
                $longer = "$name $element".Trim()
                if ($element.Extent.EndOffset -lt $cursor -and $choices.ContainsKey($longer)) { $name = $longer }
              }
              $choices[$name].Split(' ').Where({ $_ -and $_.StartsWith($word) })
            }

            """;
    }

    // What may follow each beginning of a command line: the next words of commands, or a command's options.
    private static IEnumerable<(string Name, IEnumerable<string> Words)> Words(IAgentCode? agentCode)
    {
        var names = Catalogue.WithAliases.Select(entry => entry.Name).ToList();
        var groups = names.SelectMany(Beginnings).Distinct().Except(names);
        foreach (var group in groups) yield return (group, NextWords(names, group));
        foreach (var entry in Catalogue.WithAliases)
        {
            var flags = entry.Factory is null && agentCode is null ? [] : entry.Make(agentCode).AllFlags;
            yield return (entry.Name, NextWords(names, entry.Name).Concat(flags.Select(flag => $"-{flag.Name}")));
        }
    }

    private static IEnumerable<string> Beginnings(string name)
    {
        var words = name.Split(' ');
        return Enumerable.Range(0, words.Length).Select(count => string.Join(' ', words.Take(count)));
    }

    private static IEnumerable<string> NextWords(IEnumerable<string> names, string beginning)
    {
        var before = beginning.Length == 0 ? "" : beginning + " ";
        return names.Where(name => name.StartsWith(before, StringComparison.Ordinal)).Select(name => name[before.Length..].Split(' ')[0]).Distinct();
    }
}
