using Actors.Contracts.Collections;
using Actors.Contracts.Jobs;
using Actors.Deploy.Findings;
using Actors.Deploy.Model;
using Actors.JobSpec;

namespace Actors.Deploy.Dotnet;

/// <summary>Chooses the name that decides which <c>appsettings.*.json</c> a program reads.</summary>
internal static class EnvironmentName
{
    private const string Variable = "DOTNET_ENVIRONMENT";
    private const string AspNetVariable = "ASPNETCORE_ENVIRONMENT";
    private const string Production = "Production";

    private static readonly string[] Variables = [Variable, AspNetVariable];

    /// <summary>The name that a program will have.</summary>
    public static string Of(AppProgram program) =>
        Variables.Select(name => program.Task.Env.GetValueOrDefault(name) ?? program.Dotnet!.Variables.GetValueOrDefault(name))
            .FirstOrDefault(value => value is not null) ?? Production;

    public static AppProgram Apply(AppModel app, string service, AppProgram program, AppReport report)
    {
        if (app.Environment is not { } asked || Variables.Any(name => program.Sets(name) || program.Dotnet!.Variables.ContainsKey(name)))
            return program;
        var file = program.Dotnet!.Settings.Keys.FirstOrDefault(name => name.Equals(asked, StringComparison.OrdinalIgnoreCase));
        var name = file ?? char.ToUpperInvariant(asked[0]) + asked[1..];
        if (asked.ToLowerInvariant() is "production" || (asked.ToLowerInvariant() is "prod" && file is null))
            return program;
        var isDevelopment = asked.Equals("Development", StringComparison.OrdinalIgnoreCase);
        if (isDevelopment)
        {
            name = "Dev";
            report.AddNote(service, $"The environment is called {name}, because Development shows stack traces to visitors. To have that, set {Variable}.");
        }

        // Only a build shows which settings files the program has.
        if (program.Build is not null && (file is null || isDevelopment))
            app.Running.Review(running => RefuseChange(app, RunningJob.FindTask(running, service, program.Task.Name), name));

        report.AddFound(program.Task.Name, $"environment {name}");
        program = program.WithDefault(Variable, name);
        return program.Dotnet!.IsAspNet ? program.WithDefault(AspNetVariable, name) : program;
    }

    // An environment such as "live" or "eu" may rely on appsettings.Production.json, which may name its database.
    private static void RefuseChange(AppModel app, JobTask? running, string name)
    {
        if (running is null || running.Env.ContainsKey(Variable))
            return;
        var current = running.Env.GetValueOrDefault(AspNetVariable, Production);
        if (current == name)
            return;
        var fix = new Fix(running.Name, new() { Env = EquatableMap.Of((Variable, current)) });
        var advice = app.Kind == ApplicationKinds.Aspire
            ? FixSyntax.Advise(app.Kind, fix.Service, fix)
            : $"Add to {DeployFile.Name}, for the environment \"{app.Environment}\" only:{FixSyntax.Indent(FixSyntax.BlockOf(fix))}";
        throw new DeployException($"{running.Name} runs in the .NET environment {current}, and would get {name}, whose settings may lead to other data. "
            + $"Nothing was changed. To accept that, set {Variable} to \"{name}\". Otherwise, keep {current}. {advice}");
    }
}
