using System.Net;
using Actors.Commands.CommandLine;
using Actors.Commands.Http;
using Actors.Commands.Terminal;
using Actors.Contracts.Operators;
using Actors.Deploy.Ci;
using Actors.Deploy.Deploying;
using Actors.Deploy.Previews;
using Actors.Ingress;

namespace Actors.Commands.Previews;

/// <summary><c>pbm up -env preview</c>: creates or updates the namespace of the previews, and the ACL policy for CI.</summary>
internal sealed class PreviewSetup(Invocation invocation, ApiClient api, PreviewEnvironment preview)
{
    private readonly CliContext _cli = invocation.Cli;
    private readonly CancellationToken _cancellation = invocation.Cancellation;

    public async Task RunIfMissingAsync()
    {
        if (await api.Namespaces.FindAsync(preview.Namespace, _cancellation) is null) await RunAsync();
    }

    /// <exception cref="CommandFailedException">The token or the servers cannot do it.</exception>
    public async Task RunAsync()
    {
        var policy = preview.ToPolicy();
        try
        {
            await WriteNamespaceAsync(policy);
        }
        catch (ApiException e) when (e.IsForbidden)
        {
            throw new CommandFailedException($"This token cannot set up previews. {PreviewEnvironment.SetupAdvice}", 1, e);
        }

        var lifetime = PreviewEnvironment.Show(policy.Lifetime);
        _cli.Out.WriteLine($"Previews up to {policy.Max} in the confined namespace {preview.Namespace}, each removed {lifetime} after its last deployment");
        await WriteAccessPolicyAsync();
        if (policy.DataFrom is not null)
            await DescribeDataSourceAsync();
        foreach (var wildcard in PreviewAddresses.WildcardsOf(policy).Distinct())
        {
            Output.Note(_cli, $"Point {wildcard} to your servers. With \"pbm ingress dns\" for that domain, previews share one certificate. "
                + "Otherwise each orders its own, and Let's Encrypt issues only 50 per domain and week.");
        }
    }

    private async Task DescribeDataSourceAsync()
    {
        Output.Note(_cli, $"Everyone who can deploy a preview, or push a branch for CI to deploy, can read the data of {preview.Block.DataFrom}.");
        var release = await api.Releases.FindAsync(preview.Job, preview.Namespace, _cancellation);
        if (release?.SeedObstacle.Length > 0)
            Output.Note(_cli, release.SeedObstacle);
    }

    private async Task WriteNamespaceAsync(PreviewPolicy policy)
    {
        await ServerRelease.RequireAsync(api, _cancellation);
        var known = await api.Namespaces.FindAsync(preview.Namespace, _cancellation) ?? new();
        var request = NamedThingRequest.Of(preview.Namespace, known) with { IsConfined = true, Previews = policy };
        await api.Namespaces.WriteAsync(preview.Namespace, request, _cancellation);
    }

    private async Task WriteAccessPolicyAsync()
    {
        var policy = new PolicyRequest(PreviewAccess.PolicyNameOf(preview), PreviewAccess.DescriptionOf(preview), PreviewAccess.RulesOf(preview));
        try
        {
            if (await api.Access.Policies.FindAsync(policy.Name, _cancellation) is { } stored && stored.Description != policy.Description)
                throw new CommandFailedException($"A policy named {policy.Name} exists already. Rename it, or give the previews another namespace.");
        }
        catch (ApiException e) when (e.Status == HttpStatusCode.BadRequest)
        {
            Output.Note(_cli, "The region has no access control, so whoever can deploy a preview can change every job.");
            return;
        }

        await api.Access.Policies.WriteAsync(policy.Name, policy, _cancellation);
        _cli.Out.WriteLine($"Policy   {policy.Name} lets a token deploy and remove them");
    }
}
