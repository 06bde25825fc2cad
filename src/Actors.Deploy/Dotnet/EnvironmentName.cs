using Actors.Deploy.Model;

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

        // An environment such as "live" or "eu" may rely on appsettings.Production.json.
        var running = app.FindRunning(service)?.Tasks.FirstOrDefault(task => task.Name == program.Task.Name);
        if ((file is null || isDevelopment) && running is not null && !running.Env.ContainsKey(Variable))
        {
            report.AddNote(service, $"{program.Task.Name} keeps the environment {Production} of its running version. "
                + $"To change that, set {Variable} for it.");
            return program;
        }

        if (isDevelopment)
        {
            name = "Dev";
            report.AddNote(service, $"The environment is called {name}, because Development shows stack traces to visitors. To have that, set {Variable}.");
        }

        report.AddFound(program.Task.Name, $"environment {name}");
        program = program.WithDefault(Variable, name);
        return program.Dotnet!.IsAspNet ? program.WithDefault(AspNetVariable, name) : program;
    }
}
