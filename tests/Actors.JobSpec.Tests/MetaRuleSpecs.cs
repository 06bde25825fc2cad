using System.Reflection;
using System.Text.RegularExpressions;
using Actors.Contracts.Collections;
using Actors.Contracts.Jobs;
using Actors.JobSpec.Tests.Golden;
using Xunit;

namespace Actors.JobSpec.Tests;

/// <summary>Metadata that Actors would silently ignore gets a warning.</summary>
public sealed class MetaRuleSpecs
{
    [Theory]
    [InlineData("task", "postgres_standby", "yes", "Found \"yes\", expected \"true\" or \"false\"")]
    [InlineData("task", "continuous_backup", "True", "Found \"True\"")]
    [InlineData("task", "volume_standby", "1 minute", "expected a duration")]
    [InlineData("task", "unhealthy_restarts", "three", "expected a whole number")]
    [InlineData("task", "task_completion", "never", "expected \"allowed\" or \"required\"")]
    [InlineData("task", "volume_mount_12_seed", "always", "\"once\"")]
    [InlineData("task", "managed_heap", "no", "Found \"no\"")]
    [InlineData("group", "single_writer", "1", "Found \"1\"")]
    [InlineData("service", "regions", "eu", "expected \"all\"")]
    [InlineData("task", "postgres_standy", "true", "Did you mean postgres_standby?")]
    [InlineData("task", "Continuous-Backups", "true", "Did you mean continuous_backup?")]
    [InlineData("group", "postgres_stanby", "true", "Did you mean postgres_standby?")]
    [InlineData("service", "ingres", "https://shop.test", "Did you mean ingress?")]
    [InlineData("group", "postgres_standby", "true", "Move it to the meta of a task")]
    [InlineData("job", "single_writer", "true", "Move it to the meta of a group")]
    public void A_mistake_is_a_warning_that_names_the_key(string block, string key, string value, string part)
    {
        var found = Assert.Single(Validate(block, key, value));

        Assert.Equal(DiagnosticSeverity.Warning, found.Severity);
        Assert.Contains($"meta.{key} ", found.Message, StringComparison.Ordinal);
        Assert.Contains(part, found.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("task", "postgres_standby", "false")]
    [InlineData("task", "postgres_standby", "")]
    [InlineData("task", "volume_standby", "90s")]
    [InlineData("task", "volume_standby", "false")]
    [InlineData("task", "volume_mount_3_subpath", "data")]
    [InlineData("group", "single_writer", "True")]
    [InlineData("group", "ingress_port", "8080")]
    [InlineData("job", "build", "1234")]
    [InlineData("task", "built", "today")]
    [InlineData("task", "migration", "7")]
    [InlineData("service", "region", "eu")]
    [InlineData("service", "regions", "${NOMAD_META_regions}")]
    public void Valid_values_and_the_keys_of_users_are_left_alone(string block, string key, string value) => Assert.Empty(Validate(block, key, value));

    [Fact]
    public void The_list_has_the_published_keys()
    {
        var properties = new[] { typeof(TaskMeta), typeof(GroupMeta), typeof(GpuMeta) }.SelectMany(type => type.GetProperties(BindingFlags.Public | BindingFlags.Static));

        Assert.Empty(properties.Select(property => $"{property.GetValue(null)}").Except(MetaKeys.All.Select(key => key.Name)));
    }

    [Fact]
    public void No_other_project_declares_a_key_of_its_own()
    {
        var source = Path.GetFullPath("../../../src", GoldenFile.Corpus);
        var declaring = Directory.EnumerateFiles(source, "*.cs", SearchOption.AllDirectories)
            .Where(file => Regex.IsMatch(File.ReadAllText(file), """TypedKey\.\w+\("|TypedKey<.*> \w+ ({ get; } )?= new\("[a-z]"""));

        Assert.Equal(
            ["DeviceKeys.cs", "GpuMeta.cs", "GroupMeta.cs", "MeshKeys.cs", "NodeKeys.cs", "TaskMeta.cs"],
            declaring.Select(Path.GetFileName).Order(StringComparer.Ordinal));
    }

    private static IEnumerable<Diagnostic> Validate(string block, string key, string value)
    {
        var service = new Service { Name = "web", Meta = MetaOf("service") };
        var task = new JobTask { Name = "db", Driver = "docker", Meta = MetaOf("task") };
        var group = new TaskGroup { Name = "db", Meta = MetaOf("group"), Tasks = [task], Services = [service] };
        var job = new Job { Id = "shop", Meta = MetaOf("job"), TaskGroups = [group] };
        return JobValidator.Validate(job).Where(found => found.Path?.EndsWith("Meta", StringComparison.Ordinal) == true);

        EquatableMap<string> MetaOf(string name) => name == block ? EquatableMap.Of((key, value)) : EquatableMap<string>.Empty;
    }
}
