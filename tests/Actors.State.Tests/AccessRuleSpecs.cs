using Actors.Contracts.Access;
using Actors.Contracts.Collections;
using Actors.State.Access;
using CsCheck;
using Xunit;

namespace Actors.State.Tests;

/// <summary>Which rule of a caller's policies decides, as in Nomad.</summary>
public sealed class AccessRuleSpecs
{
    private static AccessPolicy Policy(string name, params (string Kind, AccessRule Rule)[] rules) => new()
    {
        Name = name,
        Rules = new AccessRules { ByKind = rules.GroupBy(rule => rule.Kind).Select(kind => KeyValuePair.Create(kind.Key, kind.Select(rule => rule.Rule).ToEquatableList())).ToEquatableMap() },
    };

    private static (string Kind, AccessRule Rule) Namespace(string name, string policy = "", params string[] capabilities) => (AccessKinds.Namespace, new AccessRule(name, policy, [.. capabilities]));

    private static (string Kind, AccessRule Rule) Variables(string ofNamespace, string path, params string[] capabilities) =>
        (AccessKinds.Namespace, new AccessRule(ofNamespace, "", []) { Variables = [new AccessRule(path, "", [.. capabilities])] });

    private static bool Allows(Rights rights, string name, string capability) => Requirement.InNamespace(name, capability).IsMetBy(rights);

    private static bool AllowsVariable(Rights rights, string path, string capability, string ofNamespace = "default") =>
        new Requirement(AccessKinds.Variable, Rights.VariableName(ofNamespace, path), [capability]).IsMetBy(rights);

    private static Gen<string> OneOf(params string[] texts) => Gen.Int[0, texts.Length - 1].Select(i => texts[i]);

    [Fact]
    public void Only_the_closest_rule_counts()
    {
        var rights = Rights.Of([Policy("a", Namespace("*", "read"), Namespace("prod", "", "alloc-exec"), Namespace("prod-*", "write"), Namespace("prod-api-*", "deny"))]);

        Assert.True(Allows(rights, "other", "read-job"));
        Assert.True(Allows(rights, "prod", "alloc-exec"));
        Assert.False(Allows(rights, "prod", "read-job"));
        Assert.True(Allows(rights, "prod-web", "submit-job"));
        Assert.False(Allows(rights, "prod-api-1", "read-job"));
        Assert.True(Allows(rights, "*", "submit-job"));
        Assert.False(Allows(rights, "*", "alloc-node-exec"));
    }

    [Fact]
    public void Rules_with_the_same_name_unite_and_deny_wins()
    {
        var united = Rights.Of([Policy("a", Namespace("default", "read")), Policy("b", Namespace("default", "", "submit-job"))]);
        Assert.True(Allows(united, "default", "read-job") && Allows(united, "default", "submit-job"));

        var denied = Rights.Of([Policy("a", Namespace("default", "write")), Policy("b", Namespace("default", "deny"))]);
        Assert.False(Allows(denied, "default", "read-job"));
        Assert.False(Requirement.InNamespace("default").IsMetBy(denied));
    }

    [Theory]
    [InlineData("read", "read-job", true)]
    [InlineData("read", "submit-job", false)]
    [InlineData("read", "read-logs", false)]
    [InlineData("write", "read-logs", true)]
    [InlineData("write", "alloc-node-exec", false)]
    [InlineData("write", "host-volume-create", true)]
    [InlineData("write", "host-volume-delete", false)]
    [InlineData("scale", "scale-job", true)]
    [InlineData("scale", "list-jobs", false)]
    public void Levels_stand_for_Nomads_capabilities(string level, string capability, bool allowed) =>
        Assert.Equal(allowed, Allows(Rights.Of([Policy("a", Namespace("default", level))]), "default", capability));

    [Fact]
    public void Kinds_without_names_take_the_highest_level_unless_one_denies()
    {
        var read = Policy("read", (AccessKinds.Node, new AccessRule("", "read", [])));
        var write = Policy("write", (AccessKinds.Node, new AccessRule("", "write", [])));
        var deny = Policy("deny", (AccessKinds.Node, new AccessRule("", "deny", [])));

        Assert.True(Requirement.Of(AccessKinds.Node, "write").IsMetBy(Rights.Of([read, write])));
        Assert.False(Requirement.Of(AccessKinds.Node, "write").IsMetBy(Rights.Of([read])));
        Assert.False(Requirement.Of(AccessKinds.Node, "read").IsMetBy(Rights.Of([read, write, deny])));
        Assert.False(Requirement.Of(AccessKinds.Agent, "read").IsMetBy(Rights.Of([read])));
    }

    [Fact]
    public void Variables_have_rules_by_path()
    {
        var rights = Rights.Of([Policy("a", Variables("default", "team/*", "read"), Variables("default", "team/secret", "deny"), Variables("*", "shared", "write"))]);

        Assert.True(AllowsVariable(rights, "team/a", "read") && AllowsVariable(rights, "team/a", "list"));
        Assert.False(AllowsVariable(rights, "team/a", "write"));
        Assert.False(AllowsVariable(rights, "team/secret", "read"));
        Assert.False(AllowsVariable(rights, "team/a", "read", "other"));
        Assert.True(AllowsVariable(rights, "shared", "write", "other"));
    }

    [Fact]
    public void A_workload_reads_its_own_variables_but_not_what_is_below_them()
    {
        var own = new PolicyWorkload("default", "web", "app", "server");
        var rights = Rights.Of([], own);

        Assert.All(["nomad/jobs", "nomad/jobs/web", "nomad/jobs/web/app", "nomad/jobs/web/app/server"], path => Assert.True(AllowsVariable(rights, path, "read")));
        Assert.All(["nomad/jobs/web/other", "nomad/jobs/web/app/server/key", "nomad/jobs/web2", "nomad"], path => Assert.False(AllowsVariable(rights, path, "read")));
        Assert.False(AllowsVariable(rights, "nomad/jobs/web", "write"));
        Assert.False(AllowsVariable(rights, "nomad/jobs/web", "read", "other"));
        Assert.False(AllowsVariable(Rights.Of([Policy("a", Variables("default", "nomad/jobs/web", "deny"))], own), "nomad/jobs/web", "read"));
        Assert.True(AllowsVariable(Rights.Of([Policy("a", Variables("default", "nomad/*", "deny"))], own), "nomad/jobs/web", "read"));
    }

    [Fact]
    public void A_task_reads_the_shared_keys_of_its_namespace_unless_a_policy_denies_it()
    {
        var own = new PolicyWorkload("default", "web", "app", "server");
        var rights = Rights.Of([], own);

        Assert.True(AllowsVariable(rights, "nomad/consul/app", "read"));
        Assert.False(AllowsVariable(rights, "nomad/consul/app", "write"));
        Assert.False(AllowsVariable(rights, "nomad/consul/app", "read", "other"));
        Assert.False(AllowsVariable(Rights.Of([Policy("a", Variables("default", "nomad/consul/*", "deny"))], own), "nomad/consul/app", "read"));
    }

    [Fact]
    public void A_pattern_matches_as_a_regular_expression_would() => Gen.Select(Gen.String[Gen.Char["ab*"], 0, 8], Gen.String[Gen.Char["ab"], 0, 12]).Sample((pattern, name) =>
        RuleSet.Matches(pattern, name) == System.Text.RegularExpressions.Regex.IsMatch(name, $"^{pattern.Replace("*", ".*", StringComparison.Ordinal)}$", System.Text.RegularExpressions.RegexOptions.NonBacktracking));

    [Fact]
    public void Adding_a_policy_that_denies_never_grants_anything()
    {
        var rule = Gen.Select(OneOf("*", "a*", "ab", "a*b", "b"), OneOf("read", "write", "scale"));
        Gen.Select(rule.List[0, 5], OneOf("*", "a*", "ab", "a*b", "b"), OneOf("ab", "b", "aab", "c"), OneOf("read-job", "submit-job", "scale-job")).Sample((rules, denied, name, capability) =>
        {
            var policy = Policy("a", [.. rules.Select(r => Namespace(r.Item1, r.Item2))]);
            var after = Rights.Of([policy, Policy("b", Namespace(denied, "deny"))]);
            return !Allows(after, name, capability) || Allows(Rights.Of([policy]), name, capability);
        });
    }

    [Fact]
    public void A_decision_names_its_rule_and_a_rule_that_would_grant_it()
    {
        var rights = Rights.Of([Policy("readers", Namespace("prod-*", "", "read-job"))]);
        var requirement = Requirement.InNamespace("prod-web", "submit-job", "register-job");

        Assert.Equal("submit-job or register-job in namespace \"prod-web\"", requirement.ToString());
        Assert.Equal("The rule namespace \"prod-*\" of policy \"readers\" decides. It grants read-job.", requirement.ExplainDecision(rights));
        Assert.Equal("namespace \"prod-web\" { capabilities = [\"submit-job\"] }", requirement.Suggestion);
        Assert.Equal("node { policy = \"read\" }", Requirement.Of(AccessKinds.Node, "read").Suggestion);
        Assert.Equal("", Requirement.Management.Suggestion);
    }
}
