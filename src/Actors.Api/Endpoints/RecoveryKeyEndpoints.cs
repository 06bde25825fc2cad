using Actors.Api.Access;
using Actors.Api.Http;
using Actors.Server.Variables;

namespace Actors.Api.Endpoints;

/// <param name="Key">The content of the file of the master key.</param>
internal sealed record RecoveryKeyModel(string Key);

/// <summary><c>/v1/operator/recovery-key</c>. Without access control, everybody could read the key, so the routes are refused.</summary>
internal sealed class RecoveryKeyEndpoints(Keyring keyring, RegionRecords records, RequestAccess access)
{
    private const string Route = "/v1/operator/recovery-key";
    private const int MaxBodyBytes = 4096;

    public void Map(ApiRoutes routes)
    {
        routes.Group = "Operator";
        routes.Get(Route, "Returns the key without which backups cannot be read", access.IfEnabled(ReadAsync)).Answers<RecoveryKeyModel>();
        routes.Put(Route, "Confirms that a copy of the recovery key is kept", access.IfEnabled(ConfirmAsync)).Takes<RecoveryKeyModel>();
    }

    private async Task ReadAsync(ApiRequest request)
    {
        await keyring.CheckMasterAsync(request.Region, request.Aborted);
        request.Http.Response.Headers.CacheControl = "no-store";
        await request.WriteJsonAsync(new RecoveryKeyModel(keyring.ExportMaster()), request.Region.State.Index);
    }

    private async Task ConfirmAsync(ApiRequest request)
    {
        var copy = await request.ReadJsonAsync<RecoveryKeyModel>(MaxBodyBytes, "a copy of the recovery key");
        await keyring.CheckMasterAsync(request.Region, request.Aborted);
        if (copy.Key?.Trim() != keyring.ExportMaster())
            throw ApiException.BadRequest("This is not the recovery key of the region. Get the key with: pbm operator recovery-key");
        await records.ChangeAsync(RecoveryKeyCopy.Key, _ => new RecoveryKeyCopy(request.Time.GetUtcNow()), request.Aborted);
        request.SetIndex(request.Region.State.Index);
    }
}
