namespace Actors.CsiDriver;

internal sealed class IdentityCalls(Switches switches) : Identity.IdentityBase
{
    public override Task<PluginIdentity> GetPluginInfo(Nothing request, ServerCallContext context) =>
        Task.FromResult(new PluginIdentity { Name = "test.csi.actors", VendorVersion = "1.0.0" });

    public override Task<ProbeResponse> Probe(Nothing request, ServerCallContext context) => Task.FromResult(new ProbeResponse());

    public override Task<PluginAbilities> GetPluginCapabilities(Nothing request, ServerCallContext context)
    {
        var answer = new PluginAbilities();
        if (switches.Has("controller")) Add(PluginAbility.Controller);
        if (switches.Zone is not null) Add(PluginAbility.Topology);
        return Task.FromResult(answer);

        void Add(PluginAbility ability) => answer.Capabilities.Add(new PluginAbilities.Types.Entry { Service = new() { Type = ability } });
    }
}
