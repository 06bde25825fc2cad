using Actors.Contracts.Collections;
using Actors.Contracts.Jobs;
using Actors.Deploy.Building;
using Actors.Deploy.Images;
using Actors.Deploy.Jobs;
using Actors.Deploy.Source;
using Actors.Ingress;
using Actors.JobSpec;

namespace Actors.Deploy.Deploying;

/// <summary>The group that runs the Aspire dashboard. Its program comes from NuGet, and is stored in the region like a program that was built.</summary>
internal sealed class DashboardGroup(DeployTarget target, IDeploymentUser user)
{
    /// <summary>Items of the job's variable: what people sign in with, and what programs send.</summary>
    public const string TokenItem = "dashboard_token";
    public const string KeyItem = "dashboard_key";

    /// <summary>The expression of a template for the header that the dashboard expects from programs.</summary>
    public const string Headers = $"printf \"x-otlp-api-key=%s\" .{KeyItem}";

    private const string Name = "dashboard";
    private const string Version = "13.6.0";
    private const int MemoryMb = 400;
    private const string ForwardedHeaders = "ASPNETCORE_FORWARDEDHEADERS_ENABLED";

    /// <returns>The group, and the address on the localhost of every node that receives OTLP.</returns>
    /// <exception cref="DeployException">No node can run it, or it cannot be downloaded.</exception>
    public async Task<(TaskGroup Group, Uri Endpoint)> CreateAsync(Job job)
    {
        if (job.Type is not (null or "" or JobTypes.Service) || job.TaskGroups.Any(group => group.Name == Name))
            throw new DeployException($"{DeployFile.Name}: a dashboard needs a job of the type service without a group \"{Name}\". Remove the setting.");
        var nodes = (await target.ReadNodesAsync().ConfigureAwait(false)).Summary;
        if (nodes is not { Kernel: NodeSummary.Linux, ProcessDriver: { } driver })
            throw new DeployException($"{DeployFile.Name}: a dashboard needs a Linux node with the driver exec or raw_exec. Use otlp instead.");

        var architecture = nodes.ArchitectureFor(driver);
        var image = await UploadAsync(architecture).ConfigureAwait(false);
        var taken = job.TaskGroups.SelectMany(group => group.Services).Select(service => IngressMeta.StablePort.Read(service.Meta)).OfType<int>();
        var port = SourceLinks.ChooseLocalPort($"{target.Namespace}/{job.Id}/{Name}", [.. taken]);
        var page = IngressMeta.Address.With(EquatableMap<string>.Empty, target.Options.Settings.Dashboard);
        var otlp = IngressMeta.IsPortOfJob.With(IngressMeta.StablePort.With(EquatableMap<string>.Empty, port), true);
        var check = SourceApp.CheckOf(new ServiceSettings { Health = "/health" });
        var task = TaskOf(job, driver);

        // The name of the login cookie depends on the scheme, and the dashboard's own setting forwards that only after the cookie was read.
        if (target.Options.Settings.Dashboard.Contains("https://", StringComparison.OrdinalIgnoreCase))
            task = task with { Env = task.Env.SetItem(ForwardedHeaders, "true") };
        var group = new TaskGroup
        {
            Name = Name,
            Constraints = [ServiceJob.OnArchitecture(architecture)],
            Update = SourceApp.Slow,
            Networks = [new NetworkResource { DynamicPorts = [new Port { Label = "http" }, new Port { Label = "otlp" }] }],
            Services =
            [
                new Service { Name = $"{App.NameOf(job.Id)}-{Name}", Provider = "nomad", PortLabel = "http", Meta = page, Checks = [check] },
                new Service { Name = $"{App.NameOf(job.Id)}-otlp", Provider = "nomad", PortLabel = "otlp", Meta = otlp },
            ],
            Tasks = [ServiceJob.WithImage(task, image, "Aspire.Dashboard")],
        };
        return (group, new Uri($"http://127.0.0.1:{port}"));
    }

    private static JobTask TaskOf(Job job, string driver)
    {
        (string, string)[] secrets = [("Dashboard__Frontend__BrowserToken", $".{TokenItem}"), ("Dashboard__Otlp__PrimaryApiKey", $".{KeyItem}")];
        return new JobTask
        {
            Name = Name,
            Driver = driver,
            Env = EquatableMap.Of(
                ("ASPNETCORE_URLS", "http://*:${NOMAD_PORT_http}"),
                ("ASPIRE_DASHBOARD_OTLP_HTTP_ENDPOINT_URL", "http://*:${NOMAD_PORT_otlp}"),
                ("ASPIRE_DASHBOARD_FORWARDEDHEADERS_ENABLED", "true"),
                ("Dashboard__ApplicationName", job.Id),
                ("Dashboard__Frontend__AuthMode", "BrowserToken"),
                ("Dashboard__Otlp__AuthMode", "ApiKey"),
                ("HOME", "${NOMAD_TASK_DIR}"),

                // Nodes need not have ICU.
                ("DOTNET_SYSTEM_GLOBALIZATION_INVARIANT", "1"),
                ("DOTNET_SYSTEM_GLOBALIZATION_PREDEFINED_CULTURES_ONLY", "false"),

                // Its first lines contain the token.
                ("Logging__LogLevel__Default", "Warning")),
            Templates = [JobSecrets.ToTemplate(job.Id, "secrets/dashboard.env", secrets)],
            Resources = new Resources { MemoryMb = MemoryMb },
        };
    }

    // dotnet knows the feeds and proxies of this machine, and keeps the package for the next time.
    private async Task<StoredImage> UploadAsync(string architecture)
    {
        var package = $"aspire.dashboard.sdk.linux-{(architecture == "amd64" ? "x64" : architecture)}";
        var home = Directory.CreateDirectory(Path.Combine(target.WorkFolder, Name)).FullName;
        var project = $"""
            <Project Sdk="Microsoft.NET.Sdk">
              <PropertyGroup><TargetFramework>net$(BundledNETCoreAppTargetFrameworkVersion)</TargetFramework></PropertyGroup>
              <ItemGroup><PackageDownload Include="{package}" Version="[{Version}]" /></ItemGroup>
            </Project>
            """;
        await File.WriteAllTextAsync(Path.Combine(home, $"{Name}.csproj"), project, target.Cancellation).ConfigureAwait(false);
        await RunDotnetAsync(home, "restore").ConfigureAwait(false);
        var packages = await RunDotnetAsync(home, "msbuild", "-getProperty:NuGetPackageRoot").ConfigureAwait(false);
        var files = await ProgramImage.OfFilesAsync(Path.Combine(packages, package, Version, "tools"), home, target.Cancellation).ConfigureAwait(false);
        var push = target.Images.PushAsync($"{target.Namespace}/{App.NameOf(target.JobId)}/files/{Name}", target.Options.Tag, files, target.Cancellation);
        return await user.FollowUploadAsync(Name, push).ConfigureAwait(false);
    }

    private async Task<string> RunDotnetAsync(string folder, params string[] arguments)
    {
        var (code, output) = await BuildProcess.RunAsync("dotnet", arguments, folder, null, target.Cancellation).ConfigureAwait(false);
        return code == 0 ? output.Trim() : throw new DeployException($"Cannot download the Aspire dashboard from NuGet.\n{output.Trim()}");
    }
}
