using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Actors.Contracts.Jobs;
using Actors.JobSpec.Compatibility;
using Xunit;

namespace Actors.JobSpec.Tests.Compatibility;

public sealed class JobFieldSpecs
{
    [Fact]
    public void Every_field_of_the_job_model_is_declared_as_either_equivalent_or_not()
    {
        var undeclared = JobFields.All.ToDictionary(block => block.Type);
        var seen = new HashSet<Type>();

        Check(typeof(Job));

        Assert.Empty(undeclared.Keys);

        void Check(Type type)
        {
            type = type.GenericTypeArguments.FirstOrDefault(type);
            if (JobJson.Default.GetTypeInfo(type) is not { Kind: JsonTypeInfoKind.Object } info || !seen.Add(type)) return;
            Assert.True(undeclared.Remove(type, out var block), $"Declare the fields of {type.Name} in JobFields.");
            var different = block.Differences.Select(difference => difference.Field.Split('.')[0]).Distinct();
            Assert.Equal(info.Properties.Select(property => property.Name).Order(), block.EquivalentFields.Concat(different).Order());
            foreach (var property in info.Properties.Where(property => !JobCompatibility.IsUnsupported(block, property.Name))) Check(property.PropertyType);
        }
    }

    [Theory]
    [InlineData("", "consul {}", "Tasks[0].Consul")]
    [InlineData("consul {}", "", "Consul")]
    [InlineData("", "identity {\nname = \"consul_default\"\naud = [\"consul.io\"]\n}", "Tasks[0].Identities")]
    [InlineData("", "identity {\nname = \"x\"\naud = [\"a\"]\nextra_claims = [\"team\"]\n}", "Tasks[0].Identities[0].ExtraClaims")]
    [InlineData("", "resources {\ncores = 1\nnuma { affinity = \"require\" }\n}", "Tasks[0].Resources.NUMA")]
    [InlineData("", "artifact { source = \"hg::https://example.com/a\" }", "Tasks[0].Artifacts[0].GetterSource")]
    public void A_feature_that_the_job_would_lose_is_a_warning_and_needs_a_change(string ofGroup, string ofTask, string field)
    {
        var job = Parse(ofGroup, ofTask);

        var finding = Assert.Single(JobCompatibility.Find(job));
        var warning = Assert.Single(Validate(job), found => found.Severity == DiagnosticSeverity.Warning);

        Assert.Equal(($"TaskGroups[0].{field}", true), (finding.Field, finding.NeedsChange));
        Assert.Equal((finding.Message, finding.Advice), (warning.Message, warning.Suggestion));
    }

    [Theory]
    [InlineData("service {\ncheck {\ntype = \"script\"\ncommand = \"a\"\ninterval = \"5s\"\ntimeout = \"1s\"\n}\n}", "Services[0].Checks[0].Type", false)]
    [InlineData("config { network_mode = \"backend\" }\nservice {}", "Services[0].AddressMode", true)]
    public void A_difference_that_matters_only_to_a_job_from_Nomad_is_left_to_the_import(string ofTask, string field, bool needsChange)
    {
        var job = Parse("", ofTask);

        var finding = Assert.Single(JobCompatibility.Find(job));

        Assert.Equal(($"TaskGroups[0].Tasks[0].{field}", FieldSupport.Different, needsChange), (finding.Field, finding.Support, finding.NeedsChange));
        Assert.Empty(Validate(job));
    }

    [Fact]
    public void Unknown_fields_are_reported_if_they_have_a_value()
    {
        using var job = JsonDocument.Parse("""
            {"ID": "web", "Later": true, "Unset": {"A": 0, "B": ""}, "Meta": {"free": "x"}, "TaskGroups": [{
              "Volumes": {"data": {"Source": "data", "Tier": "fast"}},
              "Tasks": [{"Config": {"any": {"key": 1}}, "Sandbox": null, "Services": [{"Namespace": "default", "Ports": ["a"]}]}]}]}
            """);

        Assert.Equal(["Later", "TaskGroups[0].Volumes[data].Tier", "TaskGroups[0].Tasks[0].Services[0].Ports"], UnknownFields.Find(job.RootElement));
    }

    private static IReadOnlyList<Diagnostic> Validate(Job job) => JobValidator.Validate(JobCanonicalizer.Canonicalize(job));

    private static Job Parse(string ofGroup, string ofTask) =>
        JobFile.Parse($"job \"j\" {{\ngroup \"g\" {{\n{ofGroup}\ntask \"t\" {{\ndriver = \"docker\"\n{ofTask}\n}}\n}}\n}}", new JobFileOptions()).Job!;
}
