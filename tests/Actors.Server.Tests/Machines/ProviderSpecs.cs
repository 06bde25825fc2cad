using System.Net;
using System.Text.Json.Nodes;
using Actors.ObjectStore;
using Actors.Operations.Capacity;
using Actors.Server.Machines;
using Actors.Testing;
using Actors.Testing.Tiers;
using Xunit;

namespace Actors.Server.Tests.Machines;

public sealed class ProviderSpecs
{
    private static readonly MachineChange Addition = new("key-1", ChangePhase.Adding, default, 0, "Work waits.") { Count = 2, Size = 3 };

    private readonly string _url = $"http://127.0.0.1:{FreePorts.Take(1)[0]}/";

    [CondaFact("moto_server")]
    [Needs(Need.Programs)]
    public async Task An_Auto_Scaling_group_makes_each_change_once()
    {
        await using var moto = PbmProcess.StartProgram("moto_server", ["-H", "127.0.0.1", "-p", $"{new Uri(_url).Port}"]);
        await Eventually.BecomesAsync(() => Task.FromResult(moto.Output), output => output.Contains("Running on"), "moto listens", TimeSpan.FromMinutes(2));
        await CallMotoAsync("CreateLaunchConfiguration&LaunchConfigurationName=small&ImageId=ami-12c6146b&InstanceType=t3.small");
        await CallMotoAsync("CreateAutoScalingGroup&LaunchConfigurationName=small&MinSize=1&MaxSize=5&DesiredCapacity=1&AvailabilityZones.member.1=us-east-1a");
        var options = new S3Options { Endpoint = _url, AccessKeyId = "test", SecretAccessKey = "test" };
        var group = new AutoScalingGroup("workers", options, TimeProvider.System);

        var grown = await ApplyAsync(Addition, Addition, Addition with { Size = 2 });
        Assert.Equal((3, 1, 5, 3), (grown.Size, grown.Min, grown.Max, grown.Removable.Count));

        string[] instances = [.. grown.Removable];
        var removal = Addition with { Machine = new RemovedMachine(default, "n1", "", instances[0], []) };
        Assert.Equal(instances[1..].Order(), (await ApplyAsync(removal, removal)).Removable.Order());

        await CallMotoAsync("SuspendProcesses&ScalingProcesses.member.1=Launch&ScalingProcesses.member.2=Terminate");
        await CallMotoAsync($"SetInstanceProtection&ProtectedFromScaleIn=true&InstanceIds.member.1={instances[1]}");
        var held = await ApplyAsync();
        Assert.Equal((2, 2, 2, instances[2]), (held.Size, held.Min, held.Max, held.Removable.Single()));

        var unknown = await Assert.ThrowsAsync<MachineException>(() => new AutoScalingGroup("other", options, TimeProvider.System).DescribeAsync(CancellationToken.None));
        Assert.Equal("AWS has no Auto Scaling group \"other\" in us-east-1", unknown.Message);

        async Task<MachineGroup> ApplyAsync(params MachineChange[] changes)
        {
            foreach (var change in changes) await group.ApplyAsync(change, CancellationToken.None);
            return (await group.DescribeAsync(CancellationToken.None))!;
        }
    }

    [Theory]
    [InlineData(202)]
    [InlineData(503)]
    public async Task A_URL_gets_the_change_with_its_key_and_the_token(int status)
    {
        using var listener = new HttpListener { Prefixes = { _url } };
        listener.Start();
        var hook = new MachineHook("global", "workers", new PoolOptions { Url = new Uri(_url), Token = "secret" }, TimeProvider.System);

        var applying = hook.ApplyAsync(Addition, CancellationToken.None);
        var call = await listener.GetContextAsync().WaitAsync(TimeSpan.FromMinutes(1));
        var body = await JsonNode.ParseAsync(call.Request.InputStream);
        call.Response.StatusCode = status;
        call.Response.Close();

        Assert.Equal("""{"Action":"add","Key":"key-1","Region":"global","Pool":"workers","Reason":"Work waits.","Count":2,"Size":3}""", body!.ToJsonString());
        Assert.Equal(("key-1", "Bearer secret"), (call.Request.Headers["Idempotency-Key"], call.Request.Headers["Authorization"]));
        Assert.Equal(status == 503 ? typeof(MachineException) : null, (await Record.ExceptionAsync(() => applying))?.GetType());
    }

    private async Task CallMotoAsync(string action)
    {
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        using var request = new HttpRequestMessage(HttpMethod.Post, _url);
        request.Content = new StringContent($"Version=2011-01-01&AutoScalingGroupName=workers&Action={action}", null, "application/x-www-form-urlencoded");
        S3Signature.Sign(request, new S3Credentials("test", "test", ""), "us-east-1", DateTimeOffset.UtcNow, service: "autoscaling");
        using var response = await http.SendAsync(request);
        Assert.True(response.IsSuccessStatusCode, await response.Content.ReadAsStringAsync());
    }
}
