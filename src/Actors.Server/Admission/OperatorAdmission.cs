using Actors.Contracts;
using Actors.Contracts.Operators;
using Actors.Contracts.Volumes;
using Actors.JobSpec;
using Actors.Operations.Volumes;
using Actors.Server.Previews;
using Actors.State;
using Actors.State.Operators;

namespace Actors.Server.Admission;

/// <summary>Decides about operators' commands, with the same rules for HTTP, .NET services and the CLI.</summary>
public static class OperatorAdmission
{
    /// <summary>Decides what follows from a command. A host volume is completed and checked first.</summary>
    public static Decision Decide(RegionState state, IOperatorCommand command, DecisionContext context) =>
        command is ApplyHostVolume apply ? Apply(state, apply, context) : OperatorDecisions.Decide(state, command, context);

    private static Decision Apply(RegionState state, ApplyHostVolume command, DecisionContext context)
    {
        var known = state.Operator.HostVolumes.GetValueOrDefault(command.Volume.Id);
        var volume = command.Volume with
        {
            Namespace = command.Volume.Namespace.Length > 0 ? command.Volume.Namespace : known?.Namespace ?? JobId.DefaultNamespace,
            NodeId = command.Volume.NodeId.Length > 0 ? command.Volume.NodeId : known?.NodeId ?? "",
            PluginId = command.Volume.PluginId == "default" ? HostVolume.Mkdir : command.Volume.PluginId,
        };
        var problems = DiagnosticTexts.Of(HostVolumeValidator.Validate(volume, command.IsRegistration), DiagnosticSeverity.Error);
        if (problems.Count > 0)
            return Decision.Refuse(RefusalKind.Invalid, DiagnosticTexts.Join(problems));
        if (PreviewAdmission.FindProblem(state, volume) is { } problem)
            return Decision.Refuse(RefusalKind.Invalid, problem);

        if (known is null && !command.IsRegistration)
        {
            var (node, why) = HostVolumePlacement.Choose(state, volume);
            if (node is null)
                return Decision.Refuse(RefusalKind.Invalid, $"could not place volume \"{volume.Name}\": {why}");
            volume = volume with { NodeId = node.Id.ToString() };
        }

        return OperatorDecisions.Decide(state, command with { Volume = PreviewAdmission.Complete(state, volume) }, context);
    }
}
