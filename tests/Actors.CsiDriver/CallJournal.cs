using System.Text.Json.Nodes;
using Google.Protobuf;
using Grpc.Core.Interceptors;

namespace Actors.CsiDriver;

/// <summary>Surrounds each call: checks the password, allows one call per volume, injects faults and writes the journal.</summary>
internal sealed class CallJournal(StorageProvider provider, InjectedFaults faults, Switches switches) : Interceptor
{
    public override async Task<TResponse> UnaryServerHandler<TRequest, TResponse>(TRequest request, ServerCallContext context, UnaryServerMethod<TRequest, TResponse> continuation)
    {
        var call = context.Method.Split('/')[^1];
        if (request is Nothing) return await faults.RunAsync(call, "", () => continuation(request, context), context.CancellationToken);

        var message = (IMessage)request;
        var fields = JsonNode.Parse(JsonFormatter.Default.Format(message))!.AsObject();
        var volume = (string?)(fields["volumeId"] ?? fields["sourceVolumeId"] ?? fields["name"]) ?? "";
        var password = (string?)fields["secrets"]?["password"];
        if (fields["secrets"] is JsonObject secrets) fields["secrets"] = string.Join(',', secrets.Select(secret => secret.Key).Order());
        var entry = new JsonObject { ["node"] = switches.Node, ["call"] = call, ["volume"] = volume, ["request"] = fields, ["code"] = "OK" };
        try
        {
            var hasSecrets = message.Descriptor.FindFieldByName("secrets") is not null;
            var expected = provider.At("password");
            if (hasSecrets && File.Exists(expected) && password != File.ReadAllText(expected).Trim())
                throw new RpcException(new Status(StatusCode.Unauthenticated, $"the password \"{password}\" is wrong"));

            await using var turn = TakeTurn(call, volume);
            return await faults.RunAsync(call, volume, () => continuation(request, context), context.CancellationToken);
        }
        catch (Exception e)
        {
            var status = e switch
            {
                RpcException failed => failed.Status,
                OperationCanceledException => Status.DefaultCancelled,
                _ => new Status(StatusCode.Internal, e.Message),
            };
            entry["code"] = status.StatusCode.ToString();
            if (e is Refusal) entry["violation"] = status.Detail;
            throw new RpcException(status);
        }
        finally
        {
            await using var held = await provider.LockAsync("journal");
            await File.AppendAllTextAsync(provider.At("journal"), entry.ToJsonString() + "\n");
        }
    }

    private FileStream? TakeTurn(string call, string volume)
    {
        if (volume.Length == 0) return null;
        var caller = call.StartsWith("Node", StringComparison.Ordinal) ? switches.Node : "controller";
        return provider.TryLock($"{caller} {volume}") ?? throw new Refusal(StatusCode.Aborted, $"another call for {volume} is under way");
    }
}
