using System.Globalization;
using System.Text.RegularExpressions;
using Actors.Deploy;
using Actors.Deploy.Jobs;
using Actors.Deploy.Model;
using Aspire.Hosting;
using Aspire.Hosting.ApplicationModel;

namespace Actors.Aspire.Mapping;

/// <summary>Evaluates the values of environment variables and arguments as far as they are not secret.</summary>
/// <param name="ports">The resources of the job.</param>
/// <param name="isPublic">An endpoint with a public address stands for that address, as in Azure Container Apps. Applications send browsers there.</param>
internal sealed partial class ValueRenderer(IReadOnlyDictionary<IResource, ResourcePorts> ports, bool isPublic, CancellationToken cancellation)
{
    /// <exception cref="DeployException">The value depends on something that the job does not have.</exception>
    public async Task<IReadOnlyList<ValuePart>> RenderAsync(object? value) => value switch
    {
        null => [],
        string text => [new(text)],
        bool flag => [new(flag ? "true" : "false")],
        ParameterResource parameter when VariableItem.IsNeededFor(parameter) => [new("", new VariableItem(parameter, IsEscaped: false))],
        ParameterResource parameter => [new(await ReadAsync(parameter, cancellation).ConfigureAwait(false))],
        EndpointReference endpoint => [new(Render(endpoint, EndpointProperty.Url))],
        EndpointReferenceExpression expression => [new(Render(expression.Endpoint, expression.Property))],
        ContainerPortReference reference when PortsOf(reference.Resource).All is [var first, ..] => [new($"{first.Number}")],
        HostUrl url => [new(url.Url)],
        ReferenceExpression { IsConditional: true } choice => await RenderAsync(await IsTrueAsync(choice).ConfigureAwait(false) ? choice.WhenTrue : choice.WhenFalse).ConfigureAwait(false),
        ReferenceExpression expression => await FormatAsync(expression).ConfigureAwait(false),
        ConnectionStringReference { Resource: ParameterResource parameter } => await RenderAsync(parameter).ConfigureAwait(false),
        ConnectionStringReference reference => await RenderAsync(reference.ConnectionStringExpression).ConfigureAwait(false),
        IResourceWithConnectionString resource => await RenderAsync(resource.ConnectionStringExpression).ConfigureAwait(false),
        IResourceBuilder<IResource> builder => await RenderAsync(builder.Resource).ConfigureAwait(false),
        IValueProvider or IManifestExpressionProvider => throw new DeployException(
            $"The value {(value as IManifestExpressionProvider)?.ValueExpression ?? value.GetType().Name} comes from outside the job. Pass it with AddParameter or AddConnectionString."),
        _ => [new(Convert.ToString(value, CultureInfo.InvariantCulture) ?? "")],
    };

    /// <exception cref="DeployException">The parameter has no value.</exception>
    public static async Task<string> ReadAsync(ParameterResource parameter, CancellationToken cancellation)
    {
        try
        {
            return await parameter.GetValueAsync(cancellation).ConfigureAwait(false) ?? "";
        }
        catch (MissingParameterValueException e)
        {
            throw new DeployException($"Parameter \"{parameter.Name}\" has no value. Set the environment variable {SettingOf(parameter).Replace(":", "__", StringComparison.Ordinal).Replace('-', '_')}.", e);
        }
    }

    /// <summary>The key of a parameter in the AppHost's configuration.</summary>
    public static string SettingOf(ParameterResource parameter) => $"{(parameter.IsConnectionString ? "ConnectionStrings" : "Parameters")}:{parameter.Name}";

    /// <summary>Whether a value is the URL of an HTTPS endpoint that does not exist in the region.</summary>
    public bool IsTerminated(object value) =>
        value is EndpointReference { Exists: true } endpoint && ports.TryGetValue(endpoint.Resource, out var target) && target.IsTerminated(endpoint.EndpointAnnotation);

    private async Task<bool> IsTrueAsync(ReferenceExpression choice)
    {
        var condition = await RenderAsync(choice.Condition).ConfigureAwait(false);
        return condition.FirstOrDefault(part => part.Item is not null)?.Item is VariableItem secret
            ? throw new DeployException($"A condition depends on the secret \"{secret.Parameter.Name}\". Use a parameter that is not secret.")
            : string.Concat(condition.Select(part => part.Text)).Equals(choice.MatchValue, StringComparison.OrdinalIgnoreCase);
    }

    private async Task<IReadOnlyList<ValuePart>> FormatAsync(ReferenceExpression expression)
    {
        List<ValuePart> parts = [];
        foreach (var piece in FormatPiece().Split(expression.Format).Where(piece => piece.Length > 0))
        {
            if (piece is ['{', .. var digits, '}'] && int.TryParse(digits, CultureInfo.InvariantCulture, out var index))
                parts.AddRange((await RenderAsync(expression.ValueProviders[index]).ConfigureAwait(false)).Select(part => Encode(part, expression.StringFormats[index])));
            else
                parts.Add(new(piece is "{{" or "}}" ? piece[..1] : piece));
        }

        return parts;
    }

    private static ValuePart Encode(ValuePart part, string? format) => format?.ToLowerInvariant() switch
    {
        null => part,
        "uri" when part.Item is VariableItem { IsEscaped: true } item =>
            throw new DeployException($"The secret \"{item.Parameter.Name}\" is escaped twice. Use the format \"uri\" only once."),
        "uri" => new(Uri.EscapeDataString(part.Text), part.Item is VariableItem item ? item with { IsEscaped = true } : null),
        _ => throw new DeployException($"Found the format \"{format}\", expected \"uri\" or none."),
    };

    private string Render(EndpointReference endpoint, EndpointProperty property)
    {
        var target = PortsOf(endpoint.Resource);
        var port = target.Find(endpoint.EndpointName);
        if (isPublic && property != EndpointProperty.TargetPort && target.PublicUrlOf(port) is { } url)
            return Render(url, property);
        var hasTls = endpoint.TlsEnabled && !target.IsTerminated(endpoint.EndpointAnnotation);
        var inner = new EndpointText(port.Scheme, target.Host, port.Number) { HasTls = hasTls };
        return property switch
        {
            EndpointProperty.TargetPort => $"{port.Number}",
            not (EndpointProperty.Port or EndpointProperty.Scheme or EndpointProperty.TlsEnabled) when port.IsUdp =>
                throw new DeployException($"The endpoint \"{endpoint.EndpointName}\" of \"{endpoint.Resource.Name}\" is UDP, and host names work only for TCP. Give it an address with WithAddress, and pass that."),
            _ => inner.Read($"{property}") ?? target.Host,
        };
    }

    // A public URL has no default port, and may have a path.
    private static string Render(Uri url, EndpointProperty property) => property == EndpointProperty.Url
        ? url.AbsoluteUri.TrimEnd('/')
        : new EndpointText(url.Scheme, url.Host, url.Port).Read($"{property}") ?? url.Host;

    private ResourcePorts PortsOf(IResource resource) => ports.GetValueOrDefault(resource)
        ?? throw new DeployException($"It refers to \"{resource.Name}\", which does not run in this environment. Deploy both together, or pass the address with AddParameter.");

    [GeneratedRegex(@"(\{\{|\}\}|\{\d+\})")]
    private static partial Regex FormatPiece();
}
