using System.Globalization;
using System.Text.Json;
using Actors.Commands.Access;
using Actors.Commands.CommandLine;
using Actors.Commands.Http;
using Actors.Commands.Terminal;
using Actors.Hocon;

namespace Actors.Commands.Operators;

/// <summary><c>pbm quota …</c>: how much the jobs of namespaces may use.</summary>
internal static class QuotaCommands
{
    private static readonly (string Key, string Field, string Title, string Unit)[] Resources = [("cpu", "CPU", "CPU", " MHz"), ("cores", "Cores", "Cores", ""), ("memory", "MemoryMB", "Memory", " MiB")];

    private static readonly KnownKeys ResourceKeys = new([.. Resources.Select(resource => resource.Key)])
    {
        OfNomad = ["memory_max", "secrets", "disk", "device", "network", "storage"],
        IsClosed = true,
    };

    private static readonly KnownKeys LimitKeys = new("region", "region_limit") { OfNomad = ["variables_limit"], Inner = ResourceKeys.Keys };
    private static readonly KnownKeys QuotaKeys = new("name", "description", "limit") { Inner = [.. LimitKeys.Keys, .. ResourceKeys.Keys] };

    private static readonly KnownKeys ResourceFields = new([.. Resources.Select(resource => resource.Field)])
    {
        OfNomad = ["MemoryMaxMB", "SecretsMB", "DiskMB", "Devices", "Networks", "Storage", "NUMA", "IOPS"],
        IsClosed = true,
    };

    private static readonly KnownKeys LimitFields = new("Region", "RegionLimit", "Hash") { OfNomad = ["VariablesLimit"], Inner = ResourceFields.Keys };

    private static readonly KnownKeys QuotaFields = new("Name", "Description", "Limits", "CreateIndex", "ModifyIndex")
    {
        Inner = ["RegionLimit", .. ResourceFields.Keys],
    };

    public static Command MakeApply() => new(
        "quota apply",
        "<file|->",
        """
        Create or update a quota. It limits the resources that the jobs of a namespace can use. The file is HCL or JSON:

          name = "trial"
          limit {
            region_limit {
              cpu    = 2000    # MHz
              memory = 4096    # MiB
            }
          }

        To assign it to a namespace:

          pbm namespace apply -quota trial <namespace>
        """,
        [],
        1,
        1,
        ApplyAsync);

    public static Command MakeList() => new("quota list", "", "List quotas.", [Output.Json, Output.Template], 0, 0, ListAsync);

    public static Command MakeStatus() => new("quota status", "<name>", "Show a quota and its usage.", [Output.Json, Output.Template], 1, 1, StatusAsync);

    public static Command MakeInspect() => new("quota inspect", "<name>", "Show a quota as JSON.", [Output.Template], 1, 1, InspectAsync);

    public static Command MakeDelete() => new("quota delete", "<name>", "Delete a quota that is not in use.", [], 1, 1, DeleteAsync);

    private static async Task<int> ApplyAsync(Invocation invocation)
    {
        using var api = new ApiClient(invocation);
        var file = invocation.Arguments[0];
        var text = await AclFiles.ReadAsync(invocation, file, hasComments: true).ConfigureAwait(false);
        var (name, ignored, body) = text.AsSpan().TrimStart().StartsWith("{") ? OfJson(text) : OfHcl(text, file);
        await KnownKeys.WarnAsync(invocation, file, ignored).ConfigureAwait(false);
        await api.Quotas.WriteAsync(null, body, invocation.Cancellation).ConfigureAwait(false);
        await invocation.Cli.Out.WriteLineAsync($"Successfully applied quota specification \"{name}\"!").ConfigureAwait(false);
        return 0;
    }

    private static (string Name, IReadOnlyList<string> Ignored, byte[] Body) OfJson(string text)
    {
        try
        {
            using var document = JsonDocument.Parse(text);
            List<string> ignored = [.. QuotaFields.FindIgnored(document.RootElement)];
            foreach (var limit in document.RootElement.Items("Limits"))
                ignored.AddRange([.. LimitFields.FindIgnored(limit), .. ResourceFields.FindIgnored(limit.Child("RegionLimit"))]);
            return (document.RootElement.Text("Name"), ignored, JsonText.Write(document.RootElement.WriteTo));
        }
        catch (JsonException e)
        {
            throw new CommandFailedException($"the quota is invalid: {e.Message}", 1, e);
        }
    }

    private static (string Name, IReadOnlyList<string> Ignored, byte[] Body) OfHcl(string text, string file)
    {
        try
        {
            var root = HclSettings.ReadText(text, file);
            var limit = Block(Block(root, "limit"), "region_limit");
            List<string> ignored = [.. QuotaKeys.FindIgnored(root), .. LimitKeys.FindIgnored(Block(root, "limit")), .. ResourceKeys.FindIgnored(limit)];
            return (Text(root, "name"), ignored, JsonText.Write(json =>
            {
                json.WriteStartObject();
                json.WriteString("Name", Text(root, "name"));
                json.WriteString("Description", Text(root, "description"));
                json.WriteStartArray("Limits");
                json.WriteStartObject();
                json.WriteString("Region", Text(Block(root, "limit"), "region"));
                json.WriteStartObject("RegionLimit");
                foreach (var (key, field, _, _) in Resources)
                    if (Text(limit, key) is { Length: > 0 } value) json.WriteNumber(field, int.Parse(value, CultureInfo.InvariantCulture));
                json.WriteEndObject();
                json.WriteEndObject();
                json.WriteEndArray();
                json.WriteEndObject();
            }));
        }
        catch (Exception e) when (e is HoconException or FormatException or OverflowException)
        {
            throw new CommandFailedException($"{file} is not a valid quota: {e.Message}", 1, e);
        }
    }

    private static HoconObject? Block(HoconObject? from, string name) => from?.Members.GetValueOrDefault(name)?.Value switch
    {
        HoconObject block => block,
        HoconArray { Items: [HoconObject only] } => only,
        _ => null,
    };

    private static string Text(HoconObject? from, string name) => from?.Members.GetValueOrDefault(name)?.Value is HoconScalar scalar ? scalar.Text : "";

    private static async Task<int> ListAsync(Invocation invocation)
    {
        using var api = new ApiClient(invocation);
        var quotas = await api.Quotas.ListAsync(invocation.Cancellation).ConfigureAwait(false);
        if (Output.TryRaw(invocation, quotas)) return 0;
        var rows = quotas.Select(quota => Output.Row(quota.Name, quota.Description)).ToList();
        await invocation.Cli.Out.WriteLineAsync(rows.Count == 0 ? "No quotas found" : Columns.Table([["Name", "Description"], .. rows])).ConfigureAwait(false);
        return 0;
    }

    private static async Task<int> StatusAsync(Invocation invocation)
    {
        using var api = new ApiClient(invocation);
        var quota = await api.Quotas.GetAsync(invocation.Arguments[0], invocation.Cancellation).ConfigureAwait(false);
        if (Output.TryRaw(invocation, quota)) return 0;
        var limit = quota.Limits.First().RegionLimit!.Value;
        var usage = await api.Quotas.GetUsageAsync(invocation.Arguments[0], invocation.Cancellation).ConfigureAwait(false);
        var used = usage.Used.First().Value.RegionLimit!.Value;
        await invocation.Cli.Out.WriteLineAsync(Columns.Pairs([("Name", quota.Name), ("Description", quota.Description)])).ConfigureAwait(false);
        await invocation.Cli.Out.WriteLineAsync("\n" + Columns.Table(
        [
            ["Resource", "Used", "Limit"],
            .. Resources.Select(r => Output.Row(r.Title, $"{used.Number(r.Field)}{r.Unit}", limit.Number(r.Field) is > 0 and var most ? $"{most}{r.Unit}" : "none")),
        ])).ConfigureAwait(false);
        return 0;
    }

    private static async Task<int> InspectAsync(Invocation invocation)
    {
        using var api = new ApiClient(invocation);
        var quota = await api.Quotas.GetAsync(invocation.Arguments[0], invocation.Cancellation).ConfigureAwait(false);
        if (!Output.TryRaw(invocation, quota)) await invocation.Cli.Out.WriteLineAsync(quota.Json.Indented()).ConfigureAwait(false);
        return 0;
    }

    private static async Task<int> DeleteAsync(Invocation invocation)
    {
        using var api = new ApiClient(invocation);
        await api.Quotas.DeleteAsync(invocation.Arguments[0], invocation.Cancellation).ConfigureAwait(false);
        await invocation.Cli.Out.WriteLineAsync($"Successfully deleted quota \"{invocation.Arguments[0]}\"!").ConfigureAwait(false);
        return 0;
    }
}
