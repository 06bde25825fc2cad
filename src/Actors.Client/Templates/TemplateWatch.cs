using Actors.Client.Allocations;
using Actors.Client.Tasks.Hooks;
using Actors.Client.Volumes.Seeding;
using Actors.Contracts.Allocations;
using Actors.Contracts.Jobs;
using Actors.Contracts.Link;
using Actors.Drivers;

namespace Actors.Client.Templates;

/// <summary>Looks at the files and services that a running task's templates are made from, makes what changed again, and lets the task know as the job wants it.</summary>
/// <param name="templates">The templates that may change.</param>
/// <param name="task">Its run.</param>
/// <param name="variables">The variables that the templates use.</param>
/// <param name="told">Called when the run knows what has changed.</param>
internal sealed class TemplateWatch(IReadOnlyList<RenderedTemplate> templates, TaskStart start, IDriverTask task, TemplateVariables variables, Action told)
{
    private static readonly TimeSpan DefaultSplay = TimeSpan.FromSeconds(5);
    private string _told = "";

    private TimeProvider Time => start.Client.Time;

    /// <summary>Goes on until the run is over.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        // What changed while there was no agent, or what the earlier one had not told the task yet.
        var missed = templates.Where(t => t.IsNews).ToList();
        if (missed.Count > 0 && await ActAsync(missed, cancellationToken).ConfigureAwait(false)) return;
        while (!cancellationToken.IsCancellationRequested)
        {
            var changed = start.Client.Services.Changed;
            if (!templates.Any(t => t.Outdated)) await WaitAsync(changed, cancellationToken).ConfigureAwait(false);
            await variables.RefreshAsync(cancellationToken).ConfigureAwait(false);
            if (!templates.Any(t => t.Outdated)) continue;
            var made = await ChangedAsync(cancellationToken).ConfigureAwait(false);
            if (made.Count > 0 && await ActAsync(made, cancellationToken).ConfigureAwait(false)) return;
        }
    }

    /// <summary>Waits until it is time to look at the files, or services change that a template is made from.</summary>
    private async Task WaitAsync(Task servicesChanged, CancellationToken cancellationToken)
    {
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var interval = Task.Delay(start.Client.Options.TemplateInterval, Time, either.Token);
        await (templates.Any(t => t.UsesServices) ? Task.WhenAny(interval, servicesChanged) : interval).ConfigureAwait(false);
        await either.CancelAsync().ConfigureAwait(false);
        cancellationToken.ThrowIfCancellationRequested();
    }

    /// <summary>Carries a template's script out in the task.</summary>
    public async Task RunScriptAsync(Template template, CancellationToken cancellationToken)
    {
        if (template.ChangeScript is not { Command.Length: > 0 } script) return;
        var problem = "";
        try
        {
            using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
            deadline.CancelAfter(script.Timeout is { } asked && asked > TimeSpan.Zero ? asked : TimeSpan.FromSeconds(5));
            await using var run = await task.ExecAsync(new ExecRequest([start.Replace(script.Command), .. script.Args.Select(start.Replace)]), deadline.Token).ConfigureAwait(false);
            await run.CloseInputAsync(deadline.Token).ConfigureAwait(false);
            await foreach (var piece in run.ReadAsync(deadline.Token).ConfigureAwait(false)) problem = piece.IsError ? System.Text.Encoding.UTF8.GetString(piece.Data.Span).Trim() : problem;
            var code = await run.Exited.WaitAsync(deadline.Token).ConfigureAwait(false);
            if (code == 0)
            {
                start.Control.Tell(TaskEventTypes.Template, $"Template ran script {script.Command} with arguments [{string.Join(' ', script.Args)}]. Exit code: 0");
                return;
            }

            problem = $"exit code: {code}{(problem.Length > 0 ? $": {problem}" : "")}";
        }
        catch (DriverException e)
        {
            problem = e.Message;
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            problem = "it did not end in time";
        }

        start.Control.Tell(TaskEventTypes.Template, $"Template failed to run script {script.Command}: {problem}");
        if (script.FailOnError == true) start.Control.Kill(TaskEventTypes.Template, $"Template failed to run script {script.Command}", fails: true);
    }

    /// <summary>Makes again what is outdated, when its files have been quiet for as long as it wants.</summary>
    private async Task<List<RenderedTemplate>> ChangedAsync(CancellationToken cancellationToken)
    {
        var (quiet, most) = (templates.Max(t => t.Template.Wait?.Min) ?? TimeSpan.Zero, templates.Max(t => t.Template.Wait?.Max) ?? TimeSpan.Zero);
        var until = Time.GetUtcNow() + (most > quiet ? most : quiet * 4);
        var outdated = templates.Where(t => t.Outdated).ToList();
        var changed = new HashSet<RenderedTemplate>();
        do
        {
            foreach (var template in outdated)
                if (await TryRenderAsync(template, cancellationToken).ConfigureAwait(false)) changed.Add(template);
            if (quiet > TimeSpan.Zero) await Task.Delay(quiet, Time, cancellationToken).ConfigureAwait(false);
            outdated = templates.Where(t => t.Outdated).ToList();
        }
        while (outdated.Count > 0 && quiet > TimeSpan.Zero && Time.GetUtcNow() < until);
        return [.. changed];
    }

    private async Task<bool> TryRenderAsync(RenderedTemplate template, CancellationToken cancellationToken)
    {
        try
        {
            var changed = false;
            await variables.RenderAsync(() => changed = template.Render(), cancellationToken).ConfigureAwait(false);
            _told = "";
            return changed;
        }
        catch (TaskHookException e)
        {
            // The task goes on with what it has; the same problem is told once.
            if (e.Message != _told) start.Control.Tell(TaskEventTypes.Template, e.Message);
            _told = e.Message;
            return false;
        }
    }

    /// <summary>Writes what changed, waits its splay, and does the strongest thing that one of them asks for; true: the run is over by that.</summary>
    private async Task<bool> ActAsync(List<RenderedTemplate> changed, CancellationToken cancellationToken)
    {
        foreach (var template in changed) template.Write(isRunning: true);
        var modes = changed.Select(t => t.Template).Where(t => Mode(t) != "noop").ToList();
        if (modes.Count == 0)
        {
            Told(changed);
            return false;
        }

        if (changed.Any(t => t.RestartsForVariables))
        {
            // A variable changes for all allocations at once.
            await WaitForTurnAsync(cancellationToken).ConfigureAwait(false);
            start.Control.Restart("Template with change_mode restart re-rendered");
            return true;
        }

        var splay = modes.Max(t => t.Splay ?? DefaultSplay);
        if (splay > TimeSpan.Zero) await Task.Delay(splay * Random.Shared.NextDouble(), Time, cancellationToken).ConfigureAwait(false);
        if (modes.Any(t => Mode(t) == "restart"))
        {
            start.Control.Restart("Template with change_mode restart re-rendered");
            return true;
        }

        foreach (var signal in modes.Where(t => Mode(t) == "signal").Select(t => t.ChangeSignal).Distinct()) start.Control.Signal(signal, "Template re-rendered");
        foreach (var template in modes.Where(t => Mode(t) == "script")) await RunScriptAsync(template, cancellationToken).ConfigureAwait(false);
        Told(changed);
        return false;
    }

    private Task WaitForTurnAsync(CancellationToken cancellationToken)
    {
        var query = new RestartQuery
        {
            AllocId = start.Origin.Allocation.Id.ToString(),
            Task = start.Origin.Task.Name,
            MayBeReplaced = !new ContainerVolumes(start).HasInstanceVolumes(),
        };
        return RestartTurn.WaitAsync(start.Client, query, ReportWaiting, cancellationToken);
    }

    private void ReportWaiting(string blocker)
    {
        var details = new Dictionary<string, string> { [TaskEvent.RestartBlocker] = blocker };
        start.Control.Tell(TaskEventTypes.Template, $"Template re-rendered. {blocker}", details);
    }

    private void Told(List<RenderedTemplate> changed)
    {
        foreach (var template in changed) template.Told();
        told();
    }

    private static string Mode(Template template) => template.ChangeMode.Length > 0 ? template.ChangeMode : "restart";
}
