using System.Text.RegularExpressions;
using Actors.Contracts;
using Actors.Contracts.Collections;
using Actors.Contracts.Jobs;
using Actors.Contracts.Volumes;
using Actors.Deploy;
using Actors.Deploy.Deploying;
using Aspire.Hosting;
using Aspire.Hosting.ApplicationModel;
using Microsoft.Extensions.Hosting;

namespace Actors.Aspire.Mapping;

/// <summary>What an environment says about its job.</summary>
internal sealed partial record JobSettings(string Name, string Namespace)
{
    /// <summary>The name that releases before 0.3 guessed, or null if it is the same or the user has chosen one.</summary>
    public string? FormerName { get; init; }

    public string? OtlpEndpoint { get; init; }

    /// <summary>Null: as before, and true for a new job.</summary>
    public bool? RollsBack { get; init; }

    /// <summary>The environment of the AppHost, such as <c>Staging</c>, or null.</summary>
    public string? Environment { get; init; }

    public string Driver { get; init; } = "docker";

    /// <summary>Restricts the job to nodes of one architecture; null: it runs on all nodes.</summary>
    public string? Architecture { get; init; }

    public JobId Id => new(Namespace, Name);

    public string VariablePath => $"nomad/jobs/{Name}";

    public EquatableList<Constraint> Constraints => Architecture is null ? [] : [new Constraint { LeftTarget = "${attr.cpu.arch}", Operand = "=", RightTarget = Architecture }];

    /// <summary>The defaults. <c>aspire deploy --environment Staging</c> gets a job of its own, so that it cannot replace production.</summary>
    public static JobSettings Of(IDistributedApplicationBuilder builder, string environment)
    {
        var stage = builder.Environment.IsProduction() ? "" : builder.Environment.EnvironmentName;
        var title = $"{AppHostSuffix().Replace(builder.Environment.ApplicationName, "")}-{environment}-{stage}";
        var plainName = App.NameOf(title);
        var needsChecksum = App.JobNameOf(title) != plainName;

        // Without the prefix, its volumes would look like those of the former job.
        return new(
            needsChecksum ? $"app-{App.JobNameOf(title)}" : plainName,
            builder.Configuration["NOMAD_NAMESPACE"] is { Length: > 0 } place ? place : JobId.DefaultNamespace)
        {
            Environment = stage.Length > 0 ? stage : null,
            FormerName = needsChecksum ? plainName : null,
        };
    }

    /// <summary>Where the region stores the image of a resource. <c>pbm up</c> uses the same names.</summary>
    public string RepositoryOf(IResource resource) => $"{Namespace}/{Name}-{App.NameOf(resource.Name)}";

    /// <exception cref="DeployException">The region may have this application under its former name.</exception>
    public async Task CheckFormerNameAsync(DeployTarget target)
    {
        if (FormerName is not null && await target.MayExistAsAsync(FormerName, $"{FormerName}-").ConfigureAwait(false))
        {
            throw new DeployException(
                $"The job of this application is {Name}, but the region may have it as {FormerName}. Nothing was changed. "
                + $"To use that job with its volumes and secrets, call WithJobName(\"{FormerName}\") for this environment. "
                + $"For a second job, call WithJobName(\"{Name}\").");
        }
    }

    [GeneratedRegex("AppHost$", RegexOptions.IgnoreCase)]
    private static partial Regex AppHostSuffix();
}

internal sealed record AddressAnnotation(string Address, string? EndpointName) : IResourceAnnotation;

internal sealed record MemoryAnnotation(int Megabytes) : IResourceAnnotation;

internal sealed record MigrationAnnotation(bool IsOn) : IResourceAnnotation;

internal sealed record GroupAnnotation(Func<TaskGroup, TaskGroup> Change) : IResourceAnnotation;

internal sealed record StandbyAnnotation(TimeSpan? MaxLoss) : IResourceAnnotation;

internal sealed record FolderAnnotation(IReadOnlyList<string> Kept, IReadOnlyList<string> Disposable) : IResourceAnnotation;

internal sealed record BackupAnnotation(BackupSettings Settings) : IResourceAnnotation;
