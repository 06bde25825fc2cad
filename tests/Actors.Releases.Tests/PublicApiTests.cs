using System.Reflection;
using Actors.Testing;

namespace Actors.Releases.Tests;

/// <summary>The build fails when a member of <c>PublicAPI.Shipped.txt</c> is gone. These tests close the gaps of that rule.</summary>
public sealed class PublicApiTests
{
    private static readonly string Source = Path.Combine(Builds.FindCheckout(), "src");

    [Fact]
    public void Every_published_library_lists_its_members_as_shipped()
    {
        var libraries = Directory.GetDirectories(Source).SelectMany(folder => Directory.GetFiles(folder, "*.csproj")).Where(IsPublishedLibrary).ToList();

        Assert.NotEmpty(libraries);
        Assert.All(libraries.Select(Path.GetFileNameWithoutExtension), library =>
        {
            // No signature of a package names a type of AkkaSupport, so nothing in it is frozen.
            Assert.Equal(library != "Actors.AkkaSupport", ReadList(library!, "Shipped").Length > 1);
            Assert.All(ReadList(library!, "Unshipped"), line => Assert.StartsWith("*REMOVED*", line, StringComparison.Ordinal));
        });
    }

    [Theory]
    [InlineData("Actors.Contracts")]
    [InlineData("Actors.Drivers")]
    [InlineData("Actors.Machine")]
    [InlineData("Actors.Sdk")]
    public void A_new_member_of_a_released_interface_has_a_default(string library)
    {
        var shipped = ReadList(library, "Shipped").Select(line => line.Split('(', '<', ' ')[0].TrimStart('~')).ToHashSet();

        var required =
            from type in Assembly.Load(library).GetExportedTypes()
            where type.IsInterface && shipped.Contains(type.FullName!)
            from method in type.GetMethods()
            where method.IsAbstract
            select $"{type.FullName}.{NameInList(method)}";

        Assert.Empty(required.Except(shipped));
    }

    private static string NameInList(MethodInfo method) => method.Name.Split('_', 2) switch
    {
        ["add" or "remove", var name] => name,
        [var accessor, var name] => $"{name}.{accessor}",
        _ => method.Name,
    };

    private static bool IsPublishedLibrary(string project)
    {
        var text = File.ReadAllText(project);
        return text.Contains("<IsPackable>true", StringComparison.Ordinal) && !text.Contains("<PackAsTool>true", StringComparison.Ordinal);
    }

    private static string[] ReadList(string library, string name) => File.ReadAllLines(Path.Combine(Source, library, $"PublicAPI.{name}.txt"));
}
