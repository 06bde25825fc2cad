namespace Actors.Templates;

/// <summary>The functions of a task's templates. Nodes implement them, and job validation warns about calls that cannot work.</summary>
public static class TaskFunctions
{
    public const string Secret = "secret";
    public const string Sockaddr = "sockaddr";

    public static IReadOnlyList<string> OfServices { get; } = ["nomadService", "nomadServices", "readyService", "service", "services", "serviceUrl"];

    public static IReadOnlyList<string> OfVariables { get; } = ["nomadVar", "nomadVarExists", "nomadVarList", "nomadVarListSafe"];

    /// <summary>They read Consul's key-value store, or variables on a node without Consul.</summary>
    public static IReadOnlyList<string> OfKeys { get; } = ["key", "keyExists", "keyOrDefault", "ls", "safeLs", "safeTree", "tree"];

    /// <summary>Functions that query Consul's catalog, and have no fallback without it.</summary>
    public static IReadOnlyList<string> OfCatalog { get; } = ["datacenters", "node", "nodes"];

    private static Dictionary<string, string> Refusals { get; } = new (string Names, string Reason)[]
    {
        ("executeTemplate", "is not allowed: this node's operator would have to trust every job"),
        ("plugin", "is not allowed: it runs programs of the node"),
        ("writeToFile", "is not allowed: it writes outside of the template's destination"),
        ("pkiCert secrets", "is not supported: read single secrets with the function secret"),
        ("caLeaf caRoots connect", "is not supported: tasks do not join Consul's service mesh"),
        ("exportedServices importedServices partitions peerings", "is not supported: it needs Consul's partitions or peering"),
        ("spew_dump spew_printf spew_sdump spew_sprintf", "is not supported: print the value with toJSONPretty"),
    }.SelectMany(refusal => refusal.Names.Split(' ').Select(name => (name, refusal.Reason))).ToDictionary();

    /// <summary>All names beside Go's own, including the refused ones.</summary>
    public static IReadOnlySet<string> Names { get; } = new HashSet<string>(
    [
        .. TextFunctions.AllNames, .. OfServices, .. OfVariables, .. OfKeys, .. OfCatalog, .. Refusals.Keys,
        Secret, Sockaddr, "env", "envOrDefault", "file", "mustEnv",
    ]);

    /// <summary>The calls of a template, or none if it has a syntax error.</summary>
    public static IEnumerable<TemplateCall> FindCalls(string template, string left, string right)
    {
        try
        {
            return GoTemplate.Parse(template, left, right).FindCalls();
        }
        catch (TemplateException)
        {
            return [];
        }
    }

    /// <summary>Why a call fails on every node, or null.</summary>
    /// <param name="hasVault">The task has a <c>vault</c> block.</param>
    public static string? FindRefusal(string function, int arguments, bool hasVault)
    {
        if (function != Secret) return Refusals.GetValueOrDefault(function);
        if (!hasVault) return "needs a vault block in the task";
        return arguments == 1 ? null : "only reads: writing to Vault, for example to issue certificates, is not supported";
    }

    /// <summary>The syntax error of a template, or the first use of each call that cannot work. Each message names its line.</summary>
    public static IReadOnlyList<string> FindProblems(string template, string left, string right, bool hasVault)
    {
        try
        {
            var calls = GoTemplate.Parse(template, left, right).FindCalls();
            var errors = calls.Select(call => Check(call, hasVault)).OfType<TemplateException>();
            return [.. errors.DistinctBy(error => error.Problem).Select(error => error.Message)];
        }
        catch (TemplateException e)
        {
            return [e.Message];
        }
    }

    private static TemplateException? Check(TemplateCall call, bool hasVault)
    {
        if (!Names.Contains(call.Function) && !TemplateFunctions.Names.Contains(call.Function))
            return new TemplateException(call.Line, $"function \"{call.Function}\" is not supported");
        if (FindRefusal(call.Function, call.Arguments, hasVault) is { } reason)
            return new TemplateException(call.Line, $"{call.Function} {reason}");
        if (call.Function != Sockaddr || call.Literal is null)
            return null;

        try
        {
            new SockaddrFunctions([]).Evaluate(call.Literal, call.Line);
            return null;
        }
        catch (TemplateException e)
        {
            return e;
        }
    }
}
