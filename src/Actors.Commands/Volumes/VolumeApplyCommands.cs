using Actors.Commands.CommandLine;
using Actors.Commands.Csi;
using Actors.Commands.Http;
using Actors.Commands.Jobs;
using Actors.Contracts;
using Actors.Contracts.Volumes;
using Actors.JobSpec;

namespace Actors.Commands.Volumes;

/// <summary><c>pbm volume create</c> and <c>pbm volume register</c>.</summary>
/// <param name="Verb">The command's last word.</param>
/// <param name="Past">What was done, for people.</param>
internal sealed record VolumeApplyCommands(string Verb, string Past, string Help)
{
    /// <summary><c>create</c>.</summary>
    public static readonly VolumeApplyCommands Create = new(
        "create",
        "Created",
        "Create a volume from a file: a host volume on the given node or on a suitable one, or a CSI volume at its provider. "
        + "With -id, update an existing host volume; omitted settings are unchanged. A CSI volume is updated by the id in its file.");

    /// <summary><c>register</c>.</summary>
    public static readonly VolumeApplyCommands Register = new(
        "register",
        "Registered",
        "Register a volume that exists already. The file of a host volume must contain node_id and host_path, and that of a CSI volume external_id.");

    public Command Make() => new(
        $"volume {Verb}",
        "<file>",
        Help + " \"-\" reads the file from standard input.",
        [
            VolumeTypes.Flag,
            Flag.Text("id", "id", "ID or ID prefix of the host volume to update."),
            Flag.Switch("detach", "Exit without waiting until the volume is ready."),
            Output.Verbose,
            Output.Json,
            Output.Template,
        ],
        1,
        1,
        RunAsync);

    private async Task<int> RunAsync(Invocation invocation)
    {
        var type = VolumeTypes.Of(invocation);
        var text = await JobSource.ReadAsync(invocation, invocation.Arguments[0]).ConfigureAwait(false);
        if (type == VolumeTypes.Csi || (type is null && CsiVolumeFile.IsCsi(text)))
            return await CsiVolumeCommands.ApplyAsync(invocation, text, registers: this == Register).ConfigureAwait(false);

        var volume = await LoadAsync(invocation, text).ConfigureAwait(false);
        using var api = new ApiClient(invocation);
        var waits = !invocation.Flags.IsOn("detach");
        if (invocation.Flags.Text("id") is { } prefix)
        {
            var known = await VolumeLookup.OneAsync(api, prefix, invocation.Cancellation).ConfigureAwait(false);
            volume = volume with { Id = known.Id, Namespace = known.Namespace };

            // An update does not fill a volume that waits for its data.
            waits &= known.State != "pending";
        }

        api.NamespaceOfSubject = volume.Namespace.Length > 0 ? volume.Namespace : api.Namespace ?? JobId.DefaultNamespace;
        var made = this == Register
            ? await api.Volumes.RegisterAsync(volume, invocation.Cancellation).ConfigureAwait(false)
            : await api.Volumes.CreateAsync(volume, invocation.Cancellation).ConfigureAwait(false);
        if (waits)
            made = await api.Volumes.WaitAsync(made, invocation.Cancellation).ConfigureAwait(false);
        if (Output.TryRaw(invocation, made))
            return 0;
        await invocation.Cli.Out.WriteLineAsync($"{(volume.Id.Length > 0 ? "Updated" : Past)} host volume {made.Name} with ID {made.Id}").ConfigureAwait(false);
        await invocation.Cli.Out.WriteLineAsync(VolumeView.Whole(invocation, made)).ConfigureAwait(false);
        return made.State == "unavailable" ? 1 : 0;
    }

    private async Task<HostVolume> LoadAsync(Invocation invocation, string text)
    {
        var path = invocation.Arguments[0];
        var parsed = HostVolumeFile.Parse(text, path == "-" ? "stdin" : path);
        var diagnostics = parsed.Diagnostics.ToList();
        if (parsed.Volume is { } volume)
            diagnostics.AddRange(HostVolumeValidator.Validate(volume, registers: this == Register, parsed.Locate));
        await JobSource.ReportAsync(invocation, text, diagnostics).ConfigureAwait(false);
        return parsed.Volume is not null && !diagnostics.Exists(IsError) ? parsed.Volume : throw Invalid(path, diagnostics);
    }

    public static CommandFailedException Invalid(string path, IEnumerable<Diagnostic> diagnostics)
    {
        var errors = diagnostics.Count(IsError);
        return new CommandFailedException($"{path} is invalid: {errors} error{(errors == 1 ? "" : "s")}");
    }

    private static bool IsError(Diagnostic diagnostic) => diagnostic.Severity == DiagnosticSeverity.Error;
}
