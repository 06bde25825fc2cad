using System.Text.Json;
using System.Text.Json.Serialization;
using Actors.Contracts;
using Actors.Contracts.Collections;
using Actors.Contracts.Csi;
using Actors.Contracts.Link;
using Actors.Server.Variables;
using Actors.Server.Volumes;
using Actors.State.Csi;

namespace Actors.Server.Csi;

/// <summary>A request about a CSI volume has failed.</summary>
/// <param name="status">The HTTP status. It is 500 for most refusals, as Nomad's clients expect.</param>
public sealed class CsiException(string message, int status = 500) : Exception(message)
{
    public int Status => status;
}

[JsonSerializable(typeof(CsiSecrets))]
internal sealed partial class CsiSecretsJson : JsonSerializerContext;

/// <summary>Calls storage plugins through their nodes. It alone opens the secrets of volumes.</summary>
public sealed class CsiCalls(IRegion region, Keyring keyring, TimeProvider time)
{
    /// <summary>The arguments of a call about a volume.</summary>
    /// <param name="given">Secrets of the request, which take precedence over the stored ones.</param>
    internal CsiCall About(CsiVolume volume, long term, EquatableMap<string>? given = null)
    {
        var stored = OpenSecrets(volume);
        var values = (given ?? EquatableMap<string>.Empty).Concat(stored.Values).DistinctBy(entry => entry.Key).ToEquatableMap();
        return new CsiCall(volume.PluginId, term) { Volume = ForNodes(volume), Secrets = stored with { Values = values } };
    }

    /// <exception cref="ClientCallException">The call has failed, or the plugin has no healthy controller.</exception>
    internal Task<CsiResult> CallControllerAsync(string method, CsiCall call, CancellationToken cancellationToken)
    {
        var controller = region.State.CsiPluginOf(call.PluginId).Controller
            ?? throw new ClientCallException(CsiStatus.Unavailable, CsiTexts.NoController(call.PluginId));
        return CallAsync(controller.Node.Id, method, call, cancellationToken);
    }

    /// <exception cref="ClientCallException">The call has failed. Its status is one of <see cref="CsiStatus"/>.</exception>
    internal async Task<CsiResult> CallAsync(NodeId node, string method, CsiCall arguments, CancellationToken cancellationToken)
    {
        using var deadline = new CallDeadline(AttachmentRules.LongestCall, time, cancellationToken);
        try
        {
            var json = JsonSerializer.SerializeToUtf8Bytes(arguments, StreamJson.Default.CsiCall);
            await using var call = await region.CallClientAsync(node, method, json, deadline.Token).ConfigureAwait(false);
            var answer = await call.FinishAsync(deadline.Token).ConfigureAwait(false);
            return JsonSerializer.Deserialize(answer, StreamJson.Default.CsiResult) ?? new CsiResult();
        }
        catch (Exception e) when (e is ClientUnreachableException or JsonException or VolumeException)
        {
            throw new ClientCallException(CsiStatus.Unavailable, $"Cannot reach plugin {arguments.PluginId}: {e.Message}");
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw new ClientCallException(CsiStatus.Unavailable, $"Plugin {arguments.PluginId} did not answer within {AttachmentRules.LongestCall.TotalSeconds:0} s");
        }
    }

    internal CsiSecrets OpenSecrets(CsiVolume volume) => volume.SealedSecrets is { } stored
        ? JsonSerializer.Deserialize(keyring.OpenSecret(PurposeOf(volume), stored), CsiSecretsJson.Default.CsiSecrets)!
        : new CsiSecrets();

    internal async Task<CsiVolume> WithSecretsAsync(CsiVolume volume, CsiSecrets secrets, CancellationToken cancellationToken)
    {
        if (secrets.Values.IsEmpty && secrets.MountFlags.IsEmpty) return volume with { SealedSecrets = null, HasMountFlags = false };

        // Another server must be able to open them.
        await keyring.CheckMasterAsync(region, cancellationToken).ConfigureAwait(false);
        var json = JsonSerializer.Serialize(secrets, CsiSecretsJson.Default.CsiSecrets);
        var sealedSecrets = keyring.SealSecret(region.State.Operator.Variables, PurposeOf(volume), json);
        return volume with { SealedSecrets = sealedSecrets, HasMountFlags = !secrets.MountFlags.IsEmpty };
    }

    internal static CsiVolume ForNodes(CsiVolume volume) => volume with { SealedSecrets = null, Attachments = [] };

    private static string PurposeOf(CsiVolume volume) => $"csi-volume/{volume.Key}";
}
