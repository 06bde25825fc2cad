using Actors.Aspire.Mapping;
using Aspire.Hosting.ApplicationModel;
using Aspire.Hosting.Pipelines;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;

namespace Actors.Aspire.Deploying;

/// <summary>Makes the region, instead of this machine, the place where secret parameters are kept.</summary>
internal sealed class SecretParameters
{
    private readonly HashSet<ParameterResource> _supplied = [];

    /// <summary>Gives the secrets that have no setting a value, so that Aspire does not ask for them. An empty setting is none: CI systems pass an unknown secret that way.</summary>
    /// <param name="find">The value for a key of the variable, or null.</param>
    public void Supply(PipelineStepContext context, Func<string, string?> find)
    {
        var settings = context.Services.GetRequiredService<IConfiguration>();
        foreach (var parameter in context.Model.Resources.OfType<ParameterResource>().Where(parameter => parameter is { Secret: true, Default: null }))
        {
            var setting = ValueRenderer.SettingOf(parameter);
            var portable = setting.Replace('-', '_');
            if (string.IsNullOrEmpty(settings[setting]) && string.IsNullOrEmpty(settings[portable]) && find(VariableItem.KeyOf(parameter)) is { } value)
            {
                settings[portable] = value;
                _supplied.Add(parameter);
            }
        }
    }

    public async Task<IReadOnlyList<ItemValue>> ReadAsync(IEnumerable<VariableItem> items, IReadOnlyDictionary<string, string> stored, CancellationToken cancellation)
    {
        List<ItemValue> values = [];
        foreach (var item in items)
        {
            // A parameter whose value is in the AppHost's code ignores what was supplied.
            var value = await ValueRenderer.ReadAsync(item.Parameter, cancellation).ConfigureAwait(false);
            var isFromRegion = _supplied.Contains(item.Parameter) && value == stored.GetValueOrDefault(VariableItem.KeyOf(item.Parameter));
            values.Add(new ItemValue(item, value, isFromRegion || VariableItem.IsGenerated(item.Parameter)));
        }

        return values;
    }

    /// <summary>
    /// Removes secrets from Aspire's deployment state. They would be plain text on this machine, and would later override both environment variables and a value that someone else
    /// has deployed.
    /// </summary>
    public static async Task ForgetAsync(PipelineStepContext context, IEnumerable<ParameterResource> parameters)
    {
        var state = context.Services.GetRequiredService<IDeploymentStateManager>();
        foreach (var setting in parameters.Where(VariableItem.IsNeededFor).Select(ValueRenderer.SettingOf).Distinct())
            await state.DeleteSectionAsync(await state.AcquireSectionAsync(setting, context.CancellationToken).ConfigureAwait(false), context.CancellationToken).ConfigureAwait(false);
    }
}
