using Actors.Contracts;
using Actors.Server.Following;
using Actors.State.Access;
using Actors.Testing;
using Actors.Web.Access;
using Actors.Web.Following;
using Actors.Web.Tests.Hosting;

namespace Actors.Web.Tests.Pages;

public sealed class GitPageTests
{
    [Fact]
    public async Task A_folder_that_is_not_applied_has_the_same_reason_on_its_page_and_in_the_overview()
    {
        await using var host = await WebHost.StartAsync();
        Assert.Contains("pbm follow add", (await host.GetAsync("git")).QuerySelector("main")!.TextContent, StringComparison.Ordinal);
        var followed = await Regions.FollowAsync(host.Records, host.Region);

        // The menu counts the cached problems, and the browser loads the page again if these are outdated.
        var page = await Eventually.BecomesAsync(() => host.GetAsync("git"), read => read.QuerySelector("#to-gitops .badge") is not null, "the menu counts it");

        Assert.Equal(followed.Reason, page.QuerySelector("#follow-prod .reason")!.TextContent);
        Assert.Equal("1", page.QuerySelector("#to-gitops .badge")!.TextContent);
        Assert.DoesNotContain(followed.Source.Password, page.DocumentElement.OuterHtml, StringComparison.Ordinal);
        Assert.Contains(followed.Reason, (await host.GetAsync("")).QuerySelector("main")!.TextContent, StringComparison.Ordinal);
        Assert.Empty((await host.GetAsync("variables")).QuerySelectorAll("main td a"));
    }

    [Fact]
    public async Task A_folder_is_shown_only_to_those_who_see_all_its_namespaces()
    {
        await using var host = await WebHost.StartAsync();
        await Regions.FollowAsync(host.Records, host.Region);
        Rights Reads(params string[] names) => new FollowSource { Name = "visitor", Id = "", Namespace = JobId.DefaultNamespace, OtherNamespaces = names }.GrantedRights();

        Assert.Empty(GitModel.Of(host.Records, host.Region.State, new PageAccess(host.Region.State, Reads())).Folders);
        Assert.Single(GitModel.Of(host.Records, host.Region.State, new PageAccess(host.Region.State, Reads("team"))).Folders);
    }
}
