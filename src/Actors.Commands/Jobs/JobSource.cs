using System.Collections;
using System.Text.Json;
using System.Text.RegularExpressions;
using Actors.Commands.CommandLine;
using Actors.Commands.Terminal;
using Actors.Contracts.Collections;
using Actors.Contracts.Jobs;
using Actors.Contracts.Text;
using Actors.Deploy;
using Actors.Deploy.Deploying;
using Actors.Drivers.Config;
using Actors.JobSpec;
using Actors.Machine;

namespace Actors.Commands.Jobs;

/// <summary>A job as a file says it.</summary>
/// <param name="Job">The job, checked; as written, so that the servers' defaults apply.</param>
/// <param name="Text">The file's text.</param>
/// <param name="IsJson">It is JSON, not HCL.</param>
/// <param name="Variables">The variables given on the command line.</param>
/// <param name="Warnings">What is doubtful about the file.</param>
internal sealed record LoadedJob(Job Job, string Text, bool IsJson, IReadOnlyDictionary<string, string> Variables, IReadOnlyList<Diagnostic> Warnings)
{
    /// <summary>What the variable files define, as one file.</summary>
    public string VariableFile { get; init; } = "";

    public JobDocument ToDocument()
    {
        var format = IsJson ? "json" : "hcl2";
        var submission = new JobSubmission { Source = Text, Format = format, VariableFlags = Variables.ToEquatableMap(), Variables = VariableFile };
        return new JobDocument(Job, submission) { Warnings = Warnings };
    }

    /// <summary>The job as it would be sent, as indented JSON.</summary>
    public string ToJson()
    {
        void Body(Utf8JsonWriter writer)
        {
            writer.WriteStartObject();
            writer.WritePropertyName("Job");
            JsonSerializer.Serialize(writer, Job, JobJson.Default.Job);
            writer.WriteEndObject();
        }

        using var document = JsonDocument.Parse(JsonText.Write(Body));
        return document.RootElement.Indented();
    }

    /// <summary>The namespace that the command line names, or else the file; null: the default one.</summary>
    public string? NamespaceOf(Invocation invocation) => invocation.Setting("namespace") ?? (Job.Namespace.Length > 0 ? Job.Namespace : null);

    /// <summary>The region that the command line names, or else the file; null: the agent's own.</summary>
    public string? RegionOf(Invocation invocation) => invocation.Setting("region") ?? (Job.Region is { Length: > 0 } and not "global" ? Job.Region : null);

    /// <summary>The flags about the target and variables as they were given, for a command to paste.</summary>
    public IEnumerable<string> RepeatFlags(Invocation invocation) =>
    [
        .. ((string[])["address", "context", "region", "namespace"]).Where(invocation.Flags.Has)
            .Select(name => $"-{name} {ShellWord.Quote(invocation.Flags.Text(name)!)}"),
        .. invocation.Flags.List("var").Select(variable => $"-var='{variable}'"),
        .. invocation.Flags.List("var-file").Select(file => $"-var-file='{file}'"),
    ];
}

/// <summary>Reads job files, and shows what is wrong with them.</summary>
internal static partial class JobSource
{
    private const long MaxBytes = 16 * 1024 * 1024;

    /// <summary>The flags of every command that reads a job file.</summary>
    public static IReadOnlyList<Flag> Flags { get; } =
    [
        Flag.List("var", "name=value", "Value of a variable in the file. Can be repeated. Overrides -var-file."),
        Flag.List("var-file", "path", "File with variables, one name = value per line. Can be repeated."),
        Flag.Switch("json", "Print errors as JSON. Job files in JSON format are detected automatically."),
        Flag.Switch("hcl2-strict", "Reject values for variables that the file does not declare. If false, only warn. Default: true."),
        Flag.Switch("hcl1", "Not supported. Job files must be HCL2 or JSON."),
    ];

    /// <summary>Reads and checks a job file. What is wrong or doubtful goes to standard error: as text, or with -json as one JSON document.</summary>
    /// <param name="invocation">The command's run.</param>
    /// <param name="path">The file; "-" for standard input.</param>
    /// <exception cref="CommandFailedException">It can't be read, or it isn't a job that could run: every mistake with its place.</exception>
    public static Task<LoadedJob> LoadAsync(Invocation invocation, string path) => LoadAsync(invocation, path, ReportAsync);

    /// <summary>Reads and checks a job file.</summary>
    /// <param name="invocation">The command's run.</param>
    /// <param name="path">The file; "-" for standard input.</param>
    /// <param name="report">Shows what is wrong or doubtful, given the file's text.</param>
    /// <param name="checksDrivers">Check the <c>config</c> of tasks too. Who sends the job to a region needs not: its servers know which drivers it has.</param>
    /// <exception cref="CommandFailedException">It can't be read, or it isn't a job that could run.</exception>
    public static async Task<LoadedJob> LoadAsync(Invocation invocation, string path, Func<Invocation, string, IReadOnlyList<Diagnostic>, Task> report, bool checksDrivers = false)
    {
        if (invocation.Flags.IsOn("hcl1"))
            throw new UsageException("-hcl1 is not supported. Most HCL1 files are valid HCL2: try it without the option");
        var text = await ReadAsync(invocation, path).ConfigureAwait(false);
        if (App.FindKind(path) is not (null or AppKind.JobFile) && !IsJobText(text))
            throw new CommandFailedException($"{path} is no job file. To build it and see the plan before anything runs, use: pbm up {ShellWord.Quote(path)}");
        return await ParseAsync(invocation, path == "-" ? "stdin" : path, text, report, checksDrivers).ConfigureAwait(false);
    }

    /// <summary>Whether a text is meant to be a job file, whatever the name of its file.</summary>
    public static bool IsJobText(string text) => JobStart().IsMatch(text);

    /// <summary>Checks a job file's text.</summary>
    public static Task<LoadedJob> ParseAsync(Invocation invocation, string name, string text) => ParseAsync(invocation, name, text, ReportAsync, checksDrivers: false);

    /// <summary>Shows diagnostics on standard error: as text, or with -json as one JSON document if there are any.</summary>
    public static async Task ReportAsync(Invocation invocation, string text, IReadOnlyList<Diagnostic> diagnostics)
    {
        if (diagnostics.Count == 0)
            return;
        if (invocation.Flags.IsOn("json"))
        {
            await invocation.Cli.Error.WriteLineAsync(DiagnosticReport.Of(diagnostics).ToJson()).ConfigureAwait(false);
            return;
        }

        foreach (var diagnostic in diagnostics)
            await invocation.Cli.Error.WriteLineAsync(diagnostic.Render(text, invocation.Cli.UseColor)).ConfigureAwait(false);
    }

    /// <summary>Shows diagnostics only when there are errors: the caller shows warnings later, by <see cref="LoadedJob.Warnings"/>.</summary>
    public static Task ReportErrorsAsync(Invocation invocation, string text, IReadOnlyList<Diagnostic> diagnostics) =>
        diagnostics.Any(diagnostic => diagnostic.Severity == DiagnosticSeverity.Error) ? ReportAsync(invocation, text, diagnostics) : Task.CompletedTask;

    private static async Task<LoadedJob> ParseAsync(Invocation invocation, string name, string text, Func<Invocation, string, IReadOnlyList<Diagnostic>, Task> report, bool checksDrivers)
    {
        var variables = Variables(invocation.Flags.List("var"));
        var files = new List<VariableFile>();
        foreach (var file in invocation.Flags.List("var-file"))
            files.Add(new VariableFile(file == "-" ? "stdin" : file, await ReadAsync(invocation, file).ConfigureAwait(false)));
        var parsed = JobFile.Parse(text, new JobFileOptions
        {
            FileName = name,
            Variables = variables,
            VariableFiles = files,
            AllowFileFunctions = invocation.Cli.TrustsJobFiles,
            EnvironmentVariables = invocation.Cli.TrustsJobFiles ? VariablesOfEnvironment() : [],
            Strict = invocation.Flags.Choice("hcl2-strict") ?? true,
            BaseDirectory = name == "stdin" ? invocation.Cli.WorkingDirectory : Path.GetDirectoryName(invocation.Cli.FullPath(name)),
            Clock = invocation.Cli.Time,
            Cancellation = invocation.Cancellation,
        });
        invocation.Cancellation.ThrowIfCancellationRequested();
        var diagnostics = parsed.Diagnostics.ToList();
        if (parsed.Job is { } job)
        {
            var canonical = JobCanonicalizer.Canonicalize(job);
            diagnostics.AddRange(JobValidator.Validate(canonical, parsed.Locate));
            if (checksDrivers)
                diagnostics.AddRange(DriverConfigRules.Check(CheckConfig, schemasOf: _ => [null], canonical, parsed.Locate));
        }

        await report(invocation, text, diagnostics).ConfigureAwait(false);
        var errors = diagnostics.Count(diagnostic => diagnostic.Severity == DiagnosticSeverity.Error);
        return errors == 0 && parsed.Job is not null
            ? new LoadedJob(parsed.Job, text, text.AsSpan().TrimStart("\uFEFF \t\r\n").StartsWith("{"), variables, diagnostics) { VariableFile = VariableFiles.Merge(files.Select(file => file.Text)) }
            : throw new CommandFailedException($"{name} is invalid: {errors} error{(errors == 1 ? "" : "s")}");
    }

    /// <summary>A file's text; of "-", standard input's.</summary>
    /// <param name="hasComments">It is HCL.</param>
    /// <exception cref="CommandFailedException">There is no such file, or it is too large.</exception>
    public static async Task<string> ReadAsync(Invocation invocation, string path, bool hasComments = true)
    {
        if (path == "-")
            return await StandardInput.ReadTextAsync(invocation, MaxBytes, hasComments).ConfigureAwait(false);
        var full = invocation.Cli.FullPath(path);
        var info = new FileInfo(full);
        if (Directory.Exists(full))
            throw new CommandFailedException($"{path} is a directory, expected a file");
        if (!info.Exists)
            throw new CommandFailedException($"there is no file {path}");
        if (info.Length > MaxBytes)
            throw new CommandFailedException($"{path} has {info.Length} bytes, {MaxBytes} are allowed");

        // At once: what waiting takes is compiled when it is first done, and a short command would wait for that.
        return TextFile.Read(full, path, hasComments);
    }

    [GeneratedRegex("""\A\uFEFF?\s*\{|^\uFEFF?[ \t]*job[ \t]*("|[ \t][\w-]+[ \t]*\{)""", RegexOptions.Multiline)]
    private static partial Regex JobStart();

    private static Dictionary<string, string> Variables(IReadOnlyList<string> given)
    {
        var variables = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var variable in given)
        {
            var equals = variable.IndexOf('=');
            if (equals <= 0)
                throw new UsageException($"-var: found \"{variable}\", expected name=value");
            variables[variable[..equals]] = variable[(equals + 1)..];
        }

        return variables;
    }

    private static Dictionary<string, string> VariablesOfEnvironment()
    {
        var variables = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (DictionaryEntry entry in Environment.GetEnvironmentVariables())
        {
            if (entry.Key is string name && entry.Value is string value && name.StartsWith("NOMAD_VAR_", StringComparison.Ordinal))
                variables[name] = value;
        }

        return variables;
    }

    private static IReadOnlyList<DriverConfigFinding> CheckConfig(string driver, string? schema, EquatableMap<ConfigValue> config) =>
        [.. DriverConfigs.Check(driver, schema, config).Select(problem => new DriverConfigFinding(problem.Place, problem.Message, problem.IsWarning))];
}
