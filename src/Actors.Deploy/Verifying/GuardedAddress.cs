using System.Diagnostics;
using System.Net;
using Actors.Contracts.Jobs;
using Actors.Contracts.Text;
using Actors.Deploy.Deploying;
using Actors.Ingress;

namespace Actors.Deploy.Verifying;

/// <param name="Status">The HTTP status code, or 0 without an answer.</param>
internal sealed record InstanceAnswer(string Node, int Status);

/// <summary>Checks an address with a login or an allowlist. The ingress refuses this machine itself, so the nodes ask the instances.</summary>
internal static class GuardedAddress
{
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    /// <summary>Whether an answer may have come from the ingress instead of the application.</summary>
    public static bool IsRefusal(Service service, AddressAnswer answer) => answer.Status switch
    {
        HttpStatusCode.Unauthorized => service.Meta.ContainsKey(IngressMeta.Users),
        HttpStatusCode.Forbidden => service.Meta.ContainsKey(IngressMeta.Allowed),
        _ => false,
    };

    public static async Task<AddressAnswer> AskInstancesAsync(DeployTarget target, PublicAddress address, AddressAnswer refusal)
    {
        var logs = $"pbm logs {ShellWord.InNamespace(target.Namespace, target.JobId)}";
        var begun = Stopwatch.GetTimestamp();
        while (true)
        {
            var probing = target.Region.Jobs.ProbePageAsync(target.JobId, address.ToString(), target.Namespace, target.Cancellation);
            var pages = await AddressProbe.TryAsync(probing).ConfigureAwait(false);
            var answer = Judge(refusal, pages?.Select(page => new InstanceAnswer(page.Node, page.Status)).ToList() ?? [], logs);
            if (answer.Reach != Reach.Fails || Stopwatch.GetElapsedTime(begun) > AddressProbe.Patience) return answer;
            await Task.Delay(Pause, target.Cancellation).ConfigureAwait(false);
        }
    }

    /// <param name="logs">The command that shows the application's output.</param>
    internal static AddressAnswer Judge(AddressAnswer refusal, List<InstanceAnswer> pages, string logs)
    {
        var guard = refusal.Status == HttpStatusCode.Unauthorized ? "login" : "allowlist";
        if (pages.Count == 0)
        {
            var problem = $"The application behind the {guard} was not checked, because no node could ask it. {refusal.Problem}";
            return refusal with { Reach = Reach.Unknown, Problem = problem.TrimEnd() };
        }

        var failed = pages.Find(page => page.Status == 0 || AddressRequest.IsError((HttpStatusCode)page.Status));
        var status = (failed ?? pages[0]).Status;
        var text = $"{refusal.Address} ({(status == 0 ? "no answer" : $"answers {status}")} behind the {guard})";
        if (failed is null) return refusal with { Text = text };
        var fault = status == 0 ? "does not answer" : "answers with an error";
        return new AddressAnswer(text, Reach.Fails, $"Its instance on node {failed.Node} {fault}. For details: {logs}");
    }
}
