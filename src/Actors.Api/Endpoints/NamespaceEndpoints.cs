using Actors.Api.Http;
using Actors.Api.Models;
using Actors.Api.Previews;
using Actors.Contracts;
using Actors.Contracts.Collections;
using Actors.Contracts.Operators;
using Actors.State.Access;

namespace Actors.Api.Endpoints;

/// <summary><c>/v1/namespaces</c>, <c>/v1/namespace/…</c>.</summary>
internal static class NamespaceEndpoints
{
    public static void Map(ApiRoutes routes)
    {
        routes.Group = "Namespaces";
        routes.Get("/v1/namespaces", "Lists the namespaces", ListAsync).Answers<List<NamespaceModel>>();
        routes.Get("/v1/namespace/{id}", "Reads a namespace", ReadAsync).Answers<NamespaceModel>();
        routes.Put("/v1/namespace", "Creates or updates a namespace", ApplyAsync).Takes<NamespaceModel>();
        routes.Put("/v1/namespace/{id}", "Creates or updates a namespace", ApplyAsync).Takes<NamespaceModel>();
        routes.Delete("/v1/namespace/{id}", "Deletes a namespace", DeleteAsync);
    }

    private static async Task ListAsync(ApiRequest request)
    {
        var (state, index) = await request.ReadOperatorsAsync(s => s.ModifyIndex);
        List<NamespaceModel> all = [.. state.AllNamespaces.Where(n => n.Name.StartsWith(request.Query.Prefix, StringComparison.Ordinal) && Requirement.InNamespace(n.Name).IsMetBy(request.Caller.Rights)).Select(ToModel)];
        await request.WriteJsonAsync(all, index);
    }

    private static async Task ReadAsync(ApiRequest request)
    {
        var (state, index) = await request.ReadOperatorsAsync(s => s.FindNamespace(request.Id)?.ModifyIndex ?? s.ModifyIndex);
        await request.WriteJsonAsync(ToModel(state.FindNamespace(request.Id) ?? throw ApiException.NotFound("Namespace not found")), index);
    }

    private static async Task ApplyAsync(ApiRequest request)
    {
        var body = await request.ReadJsonAsync<NamespaceModel>(request.Options.MaxBodyBytes, "a namespace");
        if (request.Id.Length > 0 && request.Id != body.Name)
            throw ApiException.BadRequest($"Namespace name does not match: the path names \"{request.Id}\", the body \"{body.Name}\"");

        // Nomad's tools do not know our keys, and must not reset them by leaving them out.
        var known = (await request.ReadOnceAsync()).Operator.FindNamespace(body.Name);
        var accepted = await request.SendAsync<CommandAccepted>(new ApplyNamespace(request.NewCommand(), new Namespace
        {
            Name = body.Name,
            Description = body.Description ?? "",
            Quota = string.IsNullOrEmpty(body.Quota) ? null : body.Quota,
            IsConfined = body.Confined ?? known?.IsConfined ?? false,
            Previews = body.Previews?.ToPolicy() ?? known?.Previews,
            Meta = (body.Meta ?? new Dictionary<string, string>()).ToEquatableMap(),
            Capabilities = body.Capabilities is { } may
                ? new NamespaceCapabilities
                {
                    EnabledTaskDrivers = [.. may.EnabledTaskDrivers ?? []],
                    DisabledTaskDrivers = [.. may.DisabledTaskDrivers ?? []],
                    EnabledNetworkModes = [.. may.EnabledNetworkModes ?? []],
                    DisabledNetworkModes = [.. may.DisabledNetworkModes ?? []],
                }
                : null,
        }));
        request.SetIndex(accepted.Index);
    }

    private static Task DeleteAsync(ApiRequest request) => request.DeleteAsync(new DeleteNamespace(request.NewCommand(), request.Id));

    private static NamespaceModel ToModel(Namespace found) => new()
    {
        Name = found.Name,
        Description = found.Description,
        Quota = found.Quota ?? "",
        Confined = found.IsConfined ? true : null,
        Previews = found.Previews is null ? null : PreviewPolicyModel.Of(found.Previews),
        Meta = found.Meta.Count == 0 ? null : found.Meta.ToDictionary(m => m.Key, m => m.Value),
        Capabilities = found.Capabilities is { } may
            ? new NamespaceCapabilitiesModel(OrNull(may.EnabledTaskDrivers), OrNull(may.DisabledTaskDrivers), OrNull(may.EnabledNetworkModes), OrNull(may.DisabledNetworkModes))
            : null,
        CreateIndex = found.CreateIndex,
        ModifyIndex = found.ModifyIndex,
    };

    private static IReadOnlyList<string>? OrNull(EquatableList<string> list) => list.IsEmpty ? null : [.. list];
}
