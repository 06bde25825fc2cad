using System.Security.Cryptography;
using System.Xml;
using System.Xml.Linq;
using Actors.ObjectStore;
using Actors.Operations.Capacity;
using Actors.Server.Following;

namespace Actors.Server.Machines;

/// <summary>An Auto Scaling group of AWS. Its API has no idempotency keys, so each change first looks whether it was made already.</summary>
internal sealed class AutoScalingGroup(string name, S3Options options, TimeProvider time) : IMachineProvider
{
    private const int MaxAnswerBytes = 8 << 20;

    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(30);
    private static readonly XNamespace Aws = "http://autoscaling.amazonaws.com/doc/2011-01-01/";

    private readonly BucketCredentials _credentials = new(options, time);

    public async Task<MachineGroup?> DescribeAsync(CancellationToken cancellationToken)
    {
        var group = await ReadAsync(cancellationToken).ConfigureAwait(false);
        var size = Number(group, "DesiredCapacity");
        var suspended = Members(group, "SuspendedProcesses").Select(process => Text(process, "ProcessName")).ToList();
        var removable = Members(group, "Instances")
            .Where(instance => Text(instance, "LifecycleState") == "InService" && Text(instance, "ProtectedFromScaleIn") != "true");
        return new MachineGroup(
            name,
            size,
            suspended.Contains("Terminate") ? size : Number(group, "MinSize"),
            suspended.Contains("Launch") ? size : Number(group, "MaxSize"),
            removable.Select(instance => Text(instance, "InstanceId")).ToHashSet());
    }

    public async Task ApplyAsync(MachineChange change, CancellationToken cancellationToken)
    {
        var group = await ReadAsync(cancellationToken).ConfigureAwait(false);
        if (change.Machine is not { InstanceId: var id })
        {
            // A lower capacity would let AWS end machines that were not drained.
            if (Number(group, "DesiredCapacity") < change.Size)
                await CallAsync("SetDesiredCapacity", [new("AutoScalingGroupName", name), new("DesiredCapacity", $"{change.Size}")], cancellationToken)
                    .ConfigureAwait(false);
        }
        else if (Members(group, "Instances").Any(i => Text(i, "InstanceId") == id && !Text(i, "LifecycleState").StartsWith("Terminat", StringComparison.Ordinal)))
        {
            KeyValuePair<string, string>[] parameters = [new("InstanceId", id), new("ShouldDecrementDesiredCapacity", "true")];
            await CallAsync("TerminateInstanceInAutoScalingGroup", parameters, cancellationToken).ConfigureAwait(false);
        }
    }

    private static IEnumerable<XElement> Members(XElement parent, string list) => parent.Descendants(Aws + list).Elements(Aws + "member");

    private static string Text(XElement parent, string child) => parent.Element(Aws + child)?.Value ?? "";

    private static int Number(XElement parent, string child) =>
        int.TryParse(Text(parent, child), out var number) ? number : throw new MachineException($"the answer of AWS has no {child}");

    private async Task<XElement> ReadAsync(CancellationToken cancellationToken)
    {
        var answer = await CallAsync("DescribeAutoScalingGroups", [new("AutoScalingGroupNames.member.1", name)], cancellationToken).ConfigureAwait(false);
        return Members(answer, "AutoScalingGroups").FirstOrDefault() ?? throw new MachineException($"AWS has no Auto Scaling group \"{name}\" in {options.Region}");
    }

    private async Task<XElement> CallAsync(string action, KeyValuePair<string, string>[] parameters, CancellationToken cancellationToken)
    {
        var credentials = await _credentials.GetAsync(cancellationToken).ConfigureAwait(false);
        if (credentials.KeyId.Length == 0)
            throw new MachineException("the server has no credentials for AWS. Give its machine a role, or set server.machines.aws.access-key-id");

        var url = new Uri(options.Endpoint ?? $"https://autoscaling.{options.Region}.amazonaws.com/");
        using var handler = new SocketsHttpHandler { AllowAutoRedirect = false, UseProxy = !url.IsLoopback };
        using var http = new HttpClient(handler) { Timeout = Deadline, MaxResponseContentBufferSize = MaxAnswerBytes };
        using var request = new HttpRequestMessage(HttpMethod.Post, url)
        {
            Content = new FormUrlEncodedContent([new("Action", action), new("Version", "2011-01-01"), .. parameters]),
        };
        var body = await request.Content.ReadAsByteArrayAsync(cancellationToken).ConfigureAwait(false);
        S3Signature.Sign(request, credentials, options.Region, time.GetUtcNow(), Convert.ToHexStringLower(SHA256.HashData(body)), "autoscaling");
        try
        {
            using var response = await http.SendAsync(request, cancellationToken).ConfigureAwait(false);
            using var reader = XmlReader.Create(await response.Content.ReadAsStreamAsync(cancellationToken).ConfigureAwait(false));
            var answer = XElement.Load(reader);
            if (response.IsSuccessStatusCode) return answer;
            var message = answer.Descendants().FirstOrDefault(element => element.Name.LocalName == "Message")?.Value ?? $"status {(int)response.StatusCode}";
            throw new MachineException($"AWS refused {action} ({ForeignText.Line(message)})");
        }
        catch (Exception e) when (e is HttpRequestException or XmlException or OperationCanceledException && !cancellationToken.IsCancellationRequested)
        {
            throw new MachineException($"{action} at {url.Authority} failed ({ForeignText.Line(e.Message)})");
        }
    }
}
