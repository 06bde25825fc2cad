using System.Text;
using Actors.Commands.CommandLine;

namespace Actors.Commands;

/// <summary><c>pbm completion</c>: a script, because a shell cannot wait for .NET at each press of the Tab key.</summary>
internal static class CompletionCommand
{
    public static Command Make() => new(
        "completion",
        "",
        """
        Print shell completion code for bash and zsh.

          source <(pbm completion)                                          # in ~/.bashrc
          autoload -Uz bashcompinit && bashcompinit && source <(pbm completion)   # in ~/.zshrc
        """,
        [],
        0,
        0,
        Run,
        TalksToAgent: false);

    private static Task<int> Run(Invocation invocation)
    {
        invocation.Cli.Out.Write(Script(invocation.Cli.AgentCode));
        return Task.FromResult(0);
    }

    private static string Script(IAgentCode? agentCode)
    {
        var text = new StringBuilder("""
            _pbm() {
              local word=${COMP_WORDS[COMP_CWORD]} name="" list="" i
              for ((i = 1; i < COMP_CWORD; i++)); do
                [[ ${COMP_WORDS[i]} == -* ]] || name+="${name:+ }${COMP_WORDS[i]}"
              done
              while :; do
                case "$name" in

            """.ReplaceLineEndings("\n"));
        foreach (var (name, words) in Words(agentCode)) text.Append($"      '{name}') list='{string.Join(' ', words)}' ;;\n");
        return text.Append("""
                  *) name=${name% *}; continue ;;
                esac
                break
              done
              COMPREPLY=($(compgen -W "$list" -- "$word"))
            }
            complete -o default -F _pbm pbm

            """.ReplaceLineEndings("\n")).ToString();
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
