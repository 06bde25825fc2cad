using System.Text;
using Actors.Contracts.Jobs;

namespace Actors.Deploy.Jobs;

/// <summary>Brings items of the variable <c>nomad/jobs/&lt;job&gt;</c>, which all tasks of a job may read, into the environment of a task.</summary>
public static class JobSecrets
{
    public static string PathOf(string job) => $"nomad/jobs/{job}";

    /// <summary>A text as a string of Go's templates.</summary>
    public static string Quote(string text) =>
        $"\"{new StringBuilder(text).Replace("\\", "\\\\").Replace("\"", "\\\"").Replace("\n", "\\n").Replace("\r", "\\r")}\"";

    /// <summary>The expression for an item. Only a name that is an identifier can follow a dot.</summary>
    internal static string Item(string key) => key.All(c => char.IsAsciiLetterOrDigit(c) || c == '_') && !char.IsAsciiDigit(key[0])
        ? $".{key}"
        : $"index . {Quote(key)}";

    /// <summary>The line of a template that sets a variable to the item of the same name.</summary>
    internal static string Line(string name) => Line(name, Item(name));

    internal static Template ToTemplate(string job, IEnumerable<string> names) =>
        ToTemplate(job, "secrets/app.env", names.Select(name => (name, Item(name))));

    internal static Template ToTemplate(string job, string destination, IEnumerable<(string Name, string Expression)> variables)
    {
        var lines = variables.Select(variable => Line(variable.Name, variable.Expression));
        return new Template
        {
            Destination = destination,
            Env = true,
            ErrorOnMissingKey = true,
            Data = $"{{{{ with nomadVar \"{PathOf(job)}\" }}}}\n{string.Concat(lines)}{{{{ end }}}}\n",
        };
    }

    private static string Line(string name, string expression) => $"{name}={{{{ {expression} | toJSON }}}}\n";
}
