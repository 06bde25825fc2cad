using Actors.Contracts;
using Actors.Contracts.Access;
using Actors.Contracts.Collections;
using Actors.State.Access;
using Xunit;

namespace Actors.State.Tests;

/// <summary>Policies, roles and tokens of a region.</summary>
public sealed class AccessSpecs
{
    private readonly TestRegion region = new();

    private AccessState Access => region.State.Operator.Access;

    private static EquatableList<AccessRule> Rules(AccessRule rule) => [rule];

    private static AccessPolicy Reader(string name) => new()
    {
        Name = name,
        Rules = new AccessRules { ByKind = EquatableMap.Of(("namespace", Rules(new AccessRule("default", "read", [])))) },
    };

    private (AccessToken Token, string Secret) NewToken(params string[] policies)
    {
        var secret = region.NewId().ToString();
        return (new AccessToken { AccessorId = region.NewId().ToString(), SecretHash = AccessState.HashOf(secret), Policies = [.. policies], IsManagement = policies.Length == 0, CreatedAt = region.Now }, secret);
    }

    private void Accept(IRegionCommand command) => Assert.IsType<CommandAccepted>(region.Send(command));

    private CommandRefused Refuse(IRegionCommand command) => Assert.IsType<CommandRefused>(region.Send(command));

    [Fact]
    public void A_token_has_the_rights_of_its_policies_and_roles_as_long_as_they_exist()
    {
        Accept(new ApplyAccessPolicy(region.Context(), Reader("readers")));
        var role = new AccessRole { Id = region.NewId().ToString(), Name = "staff", Policies = ["readers"] };
        Accept(new ApplyAccessRole(region.Context(), role));
        var (token, secret) = NewToken("missing");
        Accept(new ApplyAccessToken(region.Context(), token with { Roles = [role.Id] }));

        var requirement = Requirement.InNamespace("default", "read-job");
        Assert.True(requirement.IsMetBy(Access.RightsOf(Access.FindToken(secret, region.Now)!)));
        Accept(new DeleteAccessObject(region.Context(), AccessObjectKind.Policy, "readers"));
        Assert.False(requirement.IsMetBy(Access.RightsOf(Access.FindToken(secret, region.Now)!)));
        Assert.Equal(region.State.Operator, RegionState.FromChunks(region.State.ToChunks()).Operator);
    }

    [Fact]
    public void Secrets_are_not_stored()
    {
        var (token, secret) = NewToken();
        Accept(new ApplyAccessToken(region.Context(), token));

        Assert.DoesNotContain(secret, region.State.Operator.ToString(), StringComparison.OrdinalIgnoreCase);
        Assert.Null(Access.FindToken(token.SecretHash, region.Now));
        Assert.Null(Access.FindToken("", region.Now));
    }

    [Fact]
    public void An_expired_token_is_unknown_and_forgotten_later()
    {
        var (token, secret) = NewToken();
        Accept(new ApplyAccessToken(region.Context(), token with { ExpiresAt = region.Now.AddMinutes(5) }));
        Assert.NotNull(Access.FindToken(secret, region.Now.AddMinutes(4)));
        Assert.Null(Access.FindToken(secret, region.Now.AddMinutes(5)));

        region.Now += TimeSpan.FromHours(2);
        Accept(new ApplyAccessToken(region.Context(), NewToken().Token));
        Assert.Null(Access.FindAccessor(token.AccessorId));
    }

    [Fact]
    public void A_region_is_bootstrapped_once_unless_the_last_index_is_known()
    {
        Accept(new ApplyAccessToken(region.Context(), NewToken().Token) { IsBootstrap = true });

        var refused = Refuse(new ApplyAccessToken(region.Context(), NewToken().Token) { IsBootstrap = true });
        Assert.Equal($"ACL bootstrap already done (reset index: {Access.BootstrapIndex})", refused.Message);
        Accept(new ApplyAccessToken(region.Context(), NewToken().Token) { IsBootstrap = true, ResetIndex = Access.BootstrapIndex });
        Refuse(new ApplyAccessToken(region.Context(), NewToken().Token) { IsBootstrap = true, ResetIndex = 1 });
    }

    [Fact]
    public void A_join_token_is_for_as_many_agents_as_it_says()
    {
        var use = new JoinTokenUse("token", "first", region.Now.AddHours(1));
        Accept(new UseJoinToken(region.Context(), use, 1));
        Accept(new UseJoinToken(region.Context(), use, 1));
        Refuse(new UseJoinToken(region.Context(), use with { Agent = "second" }, 1));
        Accept(new UseJoinToken(region.Context(), use with { Agent = "second" }, 2));

        // Nobody can use it any more.
        region.Now += TimeSpan.FromHours(1);
        Accept(new UseJoinToken(region.Context(), new JoinTokenUse("other", "third", region.Now.AddHours(1)), 1));
        Assert.Equal("other", Assert.Single(Access.JoinTokenUses).Token);
    }

    [Fact]
    public void A_one_time_token_is_used_once_and_in_time()
    {
        var token = NewToken().Token;
        Accept(new ApplyAccessToken(region.Context(), token));
        Accept(new AddOneTimeToken(region.Context(), new OneTimeToken("hash", token.AccessorId, "", region.Now.AddMinutes(10))));

        Accept(new DeleteAccessObject(region.Context(), AccessObjectKind.OneTimeToken, "hash"));
        Assert.Equal(RefusalKind.NotFound, Refuse(new DeleteAccessObject(region.Context(), AccessObjectKind.OneTimeToken, "hash")).Kind);

        Accept(new AddOneTimeToken(region.Context(), new OneTimeToken("late", token.AccessorId, "", region.Now.AddMinutes(10))));
        region.Now += TimeSpan.FromMinutes(10);
        Refuse(new DeleteAccessObject(region.Context(), AccessObjectKind.OneTimeToken, "late"));
    }

    [Fact]
    public void What_cannot_be_is_refused()
    {
        var client = NewToken("readers").Token;
        Assert.Contains("missing policies", Refuse(new ApplyAccessToken(region.Context(), client with { Policies = [] })).Message, StringComparison.Ordinal);
        Assert.Contains("cannot find role", Refuse(new ApplyAccessToken(region.Context(), client with { Roles = ["x"] })).Message, StringComparison.Ordinal);
        Assert.Contains("management token", Refuse(new ApplyAccessToken(region.Context(), client with { IsManagement = true })).Message, StringComparison.Ordinal);
        Assert.Contains("cannot find policy", Refuse(new ApplyAccessRole(region.Context(), new AccessRole { Id = "1", Name = "a", Policies = ["x"] })).Message, StringComparison.Ordinal);

        Accept(new ApplyAccessToken(region.Context(), client));
        Refuse(new ApplyAccessToken(region.Context(), client with { ExpiresAt = region.Now }));
        Refuse(new ApplyAccessToken(region.Context(), client with { IsGlobal = true }));
        Refuse(new ApplyAccessToken(region.Context(), client with { SecretHash = NewToken().Token.SecretHash }));
        Refuse(new ApplyAccessToken(region.Context(), client with { AccessorId = region.NewId().ToString() }));
    }

    [Theory]
    [InlineData("namespace", "default", "reed", "", "unknown level \"reed\"")]
    [InlineData("namespace", "default", "", "read-jobs", "did you mean \"read-job\"?")]
    [InlineData("namespace", "a b", "read", "", "needs a name")]
    [InlineData("host_volume", "a b", "read", "", "needs a name")]
    [InlineData("agent", "a", "read", "", "has no names")]
    [InlineData("namespace", "default", "", "", "grants and denies nothing")]
    [InlineData("name_space", "default", "read", "", "unknown rule")]
    [InlineData("agent", "", "list", "", "unknown level")]
    public void A_policy_with_unknown_words_is_refused(string kind, string name, string level, string capability, string problem)
    {
        var rule = new AccessRule(name, level, capability.Length == 0 ? [] : [capability]);
        var policy = new AccessPolicy { Name = "p", Rules = new AccessRules { ByKind = EquatableMap.Of((kind, Rules(rule))) } };
        Assert.Contains(problem, Refuse(new ApplyAccessPolicy(region.Context(), policy)).Message, StringComparison.Ordinal);
    }
}
