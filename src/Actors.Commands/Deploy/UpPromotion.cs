using Actors.Commands.CommandLine;
using Actors.Commands.Http;
using Actors.Contracts;
using Actors.Deploy;
using Actors.Deploy.Deploying;
using Actors.Deploy.Promoting;

namespace Actors.Commands.Deploy;

/// <summary><c>pbm up -from</c>: the connection to the environment whose release is promoted.</summary>
internal sealed class UpPromotion : IDisposable
{
    private static readonly string[] BuildFlags = ["arch", "driver", "pull", "ci"];

    private readonly Invocation _invocation;
    private readonly string _environment;
    private readonly ApiClient _api;
    private readonly DeployTarget _source;

    private UpPromotion(Invocation invocation, AppSettings settings, JobId job, App app)
    {
        _invocation = invocation;
        _environment = settings.Environment!;
        _api = new ApiClient(invocation.ChooseContext(settings.Values.Context));
        _source = new DeployTarget(_api, job.Id, job.Namespace, settings.ToOptions(invocation, app), invocation.Cancellation);
    }

    public static Flag From { get; } = Flag.Text("from", "environment", "Promote: deploy the images that this environment runs, instead of building.");

    /// <returns>Null without the flag.</returns>
    public static async Task<UpPromotion?> OpenAsync(Invocation invocation, App app)
    {
        if (invocation.Flags.Text(From.Name) is not { } environment) return null;
        if (BuildFlags.FirstOrDefault(invocation.Flags.Has) is { } misplaced) throw new UsageException($"-{misplaced} cannot be used with -from");
        if (environment == invocation.Flags.Text("env")) throw new UsageException("-from and -env name the same environment");
        var settings = await UpSettings.ReadAsync(invocation with { Flags = invocation.Flags.With("env", [environment]) }, app);
        if (settings.Preview is not null) throw new UsageException("-from: a preview cannot be promoted, because every pull request can change it");
        settings.CheckAddress(invocation);

        // A namespace on the command line is that of the target, unless the source names none.
        var ofJobFile = app.Kind == AppKind.JobFile ? (await settings.LoadJobAsync(invocation, app)).Job : null;
        var otherwise = ofJobFile?.Namespace ?? settings.Namespace(invocation) ?? JobId.DefaultNamespace;
        var id = ofJobFile?.Id ?? settings.JobId(await UpSettings.NameAsync(invocation, app));
        return new UpPromotion(invocation, settings, new JobId(settings.Values.Namespace.Length > 0 ? settings.Values.Namespace : otherwise, id), app);
    }

    /// <exception cref="CommandFailedException">The release has failed, and the user does not confirm it.</exception>
    public async Task<Promotion> ReadAsync(bool isDryRun)
    {
        var cli = _invocation.Cli;
        var promotion = await Promotion.ReadAsync(_environment, _source);
        cli.Out.WriteLine($"Promote  version {promotion.Version} of {_environment}: {promotion.Commit ?? "no commit is recorded"}");
        if (promotion.Failure is null) return promotion;

        cli.Out.WriteLine($"Warning  {promotion.Failure}");
        if (isDryRun || _invocation.Flags.IsOn("force")) return promotion;
        if (!cli.IsInteractive || _invocation.Flags.IsOn(Confirmation.Yes.Name))
            throw new CommandFailedException($"This release is not known to work in {_environment}. Nothing was changed. To promote it anyway, use -force.");
        Confirmation.Demand(_invocation, "Promote it anyway?");
        return promotion;
    }

    public void Dispose()
    {
        _source.Dispose();
        _api.Dispose();
    }
}
