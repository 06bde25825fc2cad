using Actors.Aspire.Deploying;
using Actors.Aspire.Mapping;
using Actors.Deploy;
using Actors.Deploy.Deploying;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;

namespace Actors.Aspire.Tests;

public sealed class JobNameSpecs : TestApp
{
    [Fact]
    public void AppHosts_in_other_scripts_do_not_share_a_job() => Assert.NotEqual(SettingsOf("Магазин.AppHost").Name, SettingsOf("商店.AppHost").Name);

    [Fact]
    public void Latin_and_chosen_names_need_no_check()
    {
        Assert.Equal(new JobSettings("shop-prod", "default"), SettingsOf("Shop.AppHost"));

        Target.Resource.Settings = SettingsOf("商店.AppHost");
        Assert.Null(Target.WithJobName("shop").Resource.Settings.FormerName);
    }

    [Theory]
    [InlineData("prod", "other", true)]
    [InlineData("other", "prod-data", true)]
    [InlineData("app-prod-0123abcd", "app-prod-0123abcd-data", false)]
    public async Task The_former_job_and_its_volumes_are_not_left_behind(string job, string volume, bool isRefused)
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().UseUrls("http://127.0.0.1:0");
        await using var region = builder.Build();
        region.Run(AnswerAsync);
        await region.StartAsync();
        builder.Configuration["NOMAD_ADDR"] = region.Urls.Single();
        builder.Configuration["NOMAD_TOKEN"] = "token";
        var settings = SettingsOf("商店.AppHost");
        using var api = new RegionApi(builder.Configuration, "default");
        using var target = new DeployTarget(api, settings.Name, "default", new DeployOptions("aspire deploy", Folder.Path, _ => null), CancellationToken.None);

        var check = settings.CheckFormerNameAsync(target);

        if (isRefused)
            Assert.Contains("WithJobName(\"prod\")", (await Assert.ThrowsAsync<DeployException>(() => check)).Message, StringComparison.Ordinal);
        else
            await check;

        Task AnswerAsync(HttpContext context)
        {
            if (context.Request.Path == "/v1/volumes")
                return context.Response.WriteAsync($$"""[{"Name":"{{volume}}"}]""");
            context.Response.StatusCode = context.Request.Path == $"/v1/job/{job}" ? 200 : 404;
            return context.Response.WriteAsync($$"""{"ID":"{{job}}"}""");
        }
    }

    private JobSettings SettingsOf(string appHost)
    {
        Builder.Environment.ApplicationName = appHost;
        return JobSettings.Of(Builder, "prod");
    }
}
