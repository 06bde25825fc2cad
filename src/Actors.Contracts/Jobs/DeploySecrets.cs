using Actors.Contracts.Collections;

namespace Actors.Contracts.Jobs;

/// <summary>Deploy the present code of an application with other secrets. Only the leader sends it. Answered with <see cref="JobChanged"/>.</summary>
/// <param name="Context">Request id, deadline, trace.</param>
/// <param name="JobId">The job.</param>
/// <param name="Revisions">The next <see cref="Job.SecretRevisions"/>.</param>
/// <param name="EnforceIndex">The <see cref="Job.JobModifyIndex"/> that the job must still have.</param>
public sealed record DeploySecrets(CommandContext Context, JobId JobId, EquatableMap<int>? Revisions, ulong EnforceIndex) : IJobCommand;
