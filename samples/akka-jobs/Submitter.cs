using Actors.Contracts;
using Actors.Contracts.Queries;
using Actors.Sdk;
using Akka.Actor;

namespace AkkaJobs;

internal sealed class Submitter(IActorRef region, string source, IHostApplicationLifetime host) : UntypedActor
{
    protected override void PreStart() => region.Tell(new SubmitJob(source));

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case JobSubmitted submitted:
                region.Tell(new WatchJob(submitted.JobId, Self));
                break;
            case JobFound { Report: { Health: JobHealth.Healthy } report }:
                Finish($"Job {report.Id.Id} is healthy", exitCode: 0);
                break;
            case JobFound { Report: { Health: JobHealth.Failed or JobHealth.Stopped } report }:
                Finish(report.Reason, exitCode: 1);
                break;
            case CommandRefused refused:
                Finish(refused.Message, exitCode: 1);
                break;
        }
    }

    private void Finish(string result, int exitCode)
    {
        Console.WriteLine(result);
        Environment.ExitCode = exitCode;
        Context.Stop(Self);
        host.StopApplication();
    }
}
