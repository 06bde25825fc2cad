using Actors.Deploy.Jobs;
using Aspire.Hosting.ApplicationModel;

namespace Actors.Aspire.Mapping;

/// <summary>An item of the job's variable that holds the value of a parameter.</summary>
/// <param name="IsEscaped">It holds the value escaped for URIs. Templates have no function for that.</param>
internal sealed record VariableItem(ParameterResource Parameter, bool IsEscaped) : ISecretItem
{
    public string Key => IsEscaped ? KeyOf(Parameter) + "_uri" : KeyOf(Parameter);

    public string Expression => $".{Key}";

    public static string KeyOf(ParameterResource parameter) => string.Concat(parameter.Name.Select(c => char.IsAsciiLetterOrDigit(c) ? c : '_'));

    /// <summary>Whether Aspire makes up the value, and so another one on each machine.</summary>
    public static bool IsGenerated(ParameterResource parameter) => parameter.Default is GenerateParameterDefault;

    /// <summary>Whether the value belongs in the variable instead of the job.</summary>
    public static bool IsNeededFor(ParameterResource parameter) => parameter.Secret || IsGenerated(parameter);
}
