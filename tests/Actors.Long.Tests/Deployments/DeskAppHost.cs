using Actors.Journey.Fixtures;
using Xunit.Abstractions;

namespace Actors.Long.Tests.Deployments;

/// <summary>An AppHost for <see cref="DeskApp"/>, whose project is in the folder <c>Web</c> beside it.</summary>
internal sealed class DeskAppHost(PackedSample sample, ITestOutputHelper log)
{
    private const string Prepare = """
        cd "$1"; rm -r Visits.Web Visits.Worker Visits.slnx; mkdir Web
        sed -i "/Visits.Worker/d; /Visits.Web/c <ProjectReference Include='../Web/Web.csproj' />" Visits.AppHost/*.csproj
        """;

    private string _folder = "";

    /// <returns>The folder of the solution.</returns>
    public async Task<string> CheckOutAsync(string name)
    {
        _folder = await sample.CheckOutAsync(name, "");
        await BaseImage.RunAsync("bash", "-euc", Prepare, "bash", _folder);
        return _folder;
    }

    public void Write(string code) => File.WriteAllText(Path.Combine(_folder, "Visits.AppHost", "AppHost.cs"), code);

    public async Task<string> DeployAsync(IReadOnlyDictionary<string, string> user, bool succeeds)
    {
        var (exitCode, output) = await sample.AspireAsync(_folder, user, "deploy");
        log.WriteLine(output);
        Assert.True(exitCode == 0 == succeeds, output);
        return output;
    }
}
