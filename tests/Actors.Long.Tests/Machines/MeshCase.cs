using System.Text.RegularExpressions;
using Actors.Testing;
using Actors.Testing.Machines;
using Xunit.Abstractions;

namespace Actors.Long.Tests.Machines;

/// <summary>Machines without a private network. The first three are a region with Adminer on b and its PostgreSQL on c.</summary>
public abstract partial class MeshCase(int count, ITestOutputHelper output) : FreshMachinesCase(count, output, isPublic: true)
{
    protected const string Planted = "planted-order-4711";

    protected static readonly TimeSpan Patience = TimeSpan.FromMinutes(3);

    protected TestMachine A => Machines[0];

    protected TestMachine B => Machines[1];

    protected TestMachine C => Machines[2];

    protected async Task SetUpShopAsync()
    {
        string[] init = ["machine", "init", "-yes", "-package", Builds.Package, "-config", Laptop.SiteFile, A.Destination, B.Destination, C.Destination];
        Assert.Contains("WireGuard", await ExpectAsync(0, "✓ 3 nodes ready, 6 of 6", init), StringComparison.Ordinal);
        await Programs.RunAsync("bash", Programs.Script("shop"), A.PathOf("/root/shop"));
        Laptop.BuildOn(A);
        Assert.DoesNotMatch(@"✓ .*10\.212\.", await ExpectAsync(0, "(answers 200)", "up", "-yes", A.PathOf("/root/shop")));
        await Visitor.QueryAsync(A, $"create table orders as select '{Planted}' as name");
    }

    protected static Task WaitForOrderAsync(TestMachine machine) => Eventually.DespiteHttpErrors.BecomesAsync(
        () => Visitor.QueryAsync(machine, "select name from orders"),
        page => page.Contains(Planted, StringComparison.Ordinal),
        $"the site answers on machine {machine.Name}",
        Patience);

    /// <summary>Repeats a command until it writes a text.</summary>
    protected async Task<string> UntilSaysAsync(string text, TimeSpan within, params string[] command)
    {
        var said = await Eventually.BecomesAsync(
            async () => (await Laptop.TryRunAsync(command)).Output, found => found.Contains(text, StringComparison.Ordinal), $"pbm says \"{text}\"", within);
        Output.WriteLine(said);
        return said;
    }

    /// <summary>The address and the dynamic port of an instance.</summary>
    protected async Task<(string Address, string Port)> FindServiceAsync(string name)
    {
        var found = InMesh().Match(await UntilSaysAsync("10.212.", Patience, "service", "info", name));
        return (found.Groups[1].Value, found.Groups[2].Value);
    }

    [GeneratedRegex(@"(10\.212\.\d+\.\d+):(\d+)")]
    private static partial Regex InMesh();
}
