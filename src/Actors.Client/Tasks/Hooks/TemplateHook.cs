using System.Text;
using Actors.Client.Allocations;
using Actors.Client.Templates;
using Actors.Contracts.Allocations;
using Actors.Contracts.Jobs;
using Actors.Drivers;

namespace Actors.Client.Tasks.Hooks;

/// <summary>Makes the task's templates before every start, and again while it runs when what they are made from changes.</summary>
internal sealed class TemplateHook : ITaskHook
{
    private const int MaxNamesInEvent = 10;

    /// <summary>Remembers what the run knows of its templates, for an agent that is restarted.</summary>
    private const string KnownFile = "templates";

    /// <summary>The last line of that file. Without it, the digests are of text in another format, and comparing them would restart the task.</summary>
    private const string FormatLine = "format 2";

    private static readonly TimeSpan ServicesWithin = TimeSpan.FromSeconds(5);

    private CancellationTokenSource? _watching;
    private IReadOnlyList<RenderedTemplate> _templates = [];
    private TemplateVariables _variables = null!;

    public string Name => "templates";

    public void Describe(TaskStart start)
    {
        var variables = _variables = new TemplateVariables(start);
        _templates = [.. start.Origin.Task.Templates.Select(t => new RenderedTemplate(t, start, variables))];
        foreach (var template in _templates)
        {
            if (template.Template.ChangeMode == "signal") ValidateHook.CheckSignal("template.change_signal", template.Template.ChangeSignal);
            AddVariables(start, template);
        }
    }

    public async Task PrestartAsync(TaskStart start, CancellationToken cancellationToken)
    {
        foreach (var template in _templates)
        {
            await RenderWithServicesAsync(template, start, cancellationToken).ConfigureAwait(false);
            template.Write();
            template.Told();
            AddVariables(start, template);
            if (template.FindLostQuotes() is { Count: > 0 } names)
            {
                var loss = $"Template \"{template.Template.Destination}\" removes the quotes inside the value of {string.Join(", ", names.Take(MaxNamesInEvent))}";
                start.Control.Tell(TaskEventTypes.Template, $"{loss}. To keep them, {VariableQuotes.Advice}");
            }
        }

        if (_templates.Count > 0) Remember(start);
    }

    public async Task StartedAsync(TaskStart start, IDriverTask task, CancellationToken cancellationToken)
    {
        _variables.IsTaskRunning = true;
        List<(RenderedTemplate Template, string? Known)> later = [];
        foreach (var (template, known) in _templates.Zip(ReadKnown(start)))
        {
            try
            {
                template.Adopt(known);

                // Without all services it would seem to have changed.
                if (template.IsNews && template.IsTooEarly) later.Add((template, known));
            }
            catch (Exception e) when (e is MissingVariablesException or MissingSecretException or MissingDataException)
            {
                // The agent was restarted and has to read the variables again.
                later.Add((template, known));
            }
        }

        var watch = new TemplateWatch([.. _templates.Where(t => t.MayChange)], start, task, _variables, () => Remember(start));
        foreach (var template in _templates.Where(t => t.Template is { ChangeMode: "script", ChangeScript.RunOnFirstRender: true }))
            await watch.RunScriptAsync(template.Template, cancellationToken).ConfigureAwait(false);
        if (!_templates.Any(t => t.MayChange)) return;
        _watching = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var stop = _watching.Token;
        start.StartLoop(() => WatchAsync(watch, later, start, stop), "watch the templates", stop);
    }

    public Task ExitedAsync(TaskStart start, CancellationToken cancellationToken)
    {
        Stop();
        return Task.CompletedTask;
    }

    public ValueTask DisposeAsync()
    {
        Stop();
        return ValueTask.CompletedTask;
    }

    /// <summary>Waits a moment for services that are about to be known. Else the task would begin without them, and be restarted or never learn of them.</summary>
    private async Task RenderWithServicesAsync(RenderedTemplate template, TaskStart start, CancellationToken cancellationToken)
    {
        var (services, time) = (start.Client.Services, start.Client.Time);
        Task? overdue = null;
        while (true)
        {
            var changed = services.Changed;
            await _variables.RenderAsync(() => template.Render(), cancellationToken).ConfigureAwait(false);
            var isIncomplete = template.IsTooEarly || (template.UsesServices && OwnServices(start).Any(template.Misses));
            if (!isIncomplete || overdue is { IsCompleted: true }) return;
            await Task.WhenAny(changed, overdue ??= Task.Delay(ServicesWithin, time, cancellationToken)).ConfigureAwait(false);
            cancellationToken.ThrowIfCancellationRequested();
        }
    }

    /// <summary>The services that the group registers before its tasks start, as in Nomad.</summary>
    private static IEnumerable<string> OwnServices(TaskStart start) => start.Origin.Allocation.ServerTerminal
        ? []
        : ServiceInterpolation.Of(start.Origin.Scope).Take(start.Origin.Group.Services.Count).Where(service => service.AddressMode != "driver").Select(service => service.Name);

    private async Task WatchAsync(TemplateWatch watch, List<(RenderedTemplate Template, string? Known)> later, TaskStart start, CancellationToken stop)
    {
        try
        {
            foreach (var (template, known) in later)
            {
                await _variables.RenderAsync(() => template.Adopt(known), stop).ConfigureAwait(false);
                if (!template.IsTooEarly) continue;
                await start.Client.Services.Known.WaitAsync(stop).ConfigureAwait(false);
                await _variables.RenderAsync(() => template.Render(), stop).ConfigureAwait(false);
            }

            await watch.RunAsync(stop).ConfigureAwait(false);
        }
        catch (Exception e) when (e is TaskHookException or IOException or UnauthorizedAccessException)
        {
            start.Control.Tell(TaskEventTypes.Template, $"the templates are not watched any more: {e.Message}");
        }
    }

    private void Remember(TaskStart start)
    {
        var lines = _templates.Select(t => t.KnownDigest).Append(FormatLine);
        TaskFile.Remember(start, KnownFile, Encoding.UTF8.GetBytes(string.Join('\n', lines)));
    }

    private IEnumerable<string?> ReadKnown(TaskStart start)
    {
        var path = Path.Combine(start.Paths.Control, KnownFile);
        List<string> lines = File.Exists(path) ? [.. File.ReadAllText(path).Split('\n')] : [];
        var isComparable = lines.Remove(FormatLine) && lines.Count == _templates.Count;
        return _templates.Select((_, i) => isComparable && lines[i].Length > 0 ? lines[i] : null);
    }

    private static void AddVariables(TaskStart start, RenderedTemplate template)
    {
        foreach (var (name, value) in template.Variables()) start.Environment[name] = value;
    }

    private void Stop()
    {
        _watching?.Cancel();
        _watching?.Dispose();
        _watching = null;
    }
}
