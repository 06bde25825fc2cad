using System.Diagnostics;
using System.Reflection;
using Xunit.Abstractions;
using Xunit.Sdk;

namespace Actors.Testing.Load;

/// <summary>
/// xunit with two additions for <c>tests/run -system</c>: each test collection waits for a <see cref="Permit"/>, and its processor time is recorded.
/// A collection is one class, unless several share a fixture. The script runs one collection at a time in each process.
/// </summary>
public sealed class MeteredFramework(IMessageSink diagnostics) : XunitTestFramework(diagnostics)
{
    protected override ITestFrameworkExecutor CreateExecutor(AssemblyName assemblyName) =>
        Environment.GetEnvironmentVariable("ACTORS_METER") is { Length: > 0 } folder
            ? new Executor(folder, assemblyName, SourceInformationProvider, DiagnosticMessageSink)
            : base.CreateExecutor(assemblyName);

    private sealed class Executor(string folder, AssemblyName name, ISourceInformationProvider sources, IMessageSink diagnostics)
        : XunitTestFrameworkExecutor(name, sources, diagnostics)
    {
        protected override async void RunTestCases(IEnumerable<IXunitTestCase> testCases, IMessageSink results, ITestFrameworkExecutionOptions options)
        {
            using var runner = new Runner(folder, TestAssembly, testCases, DiagnosticMessageSink, results, options);
            await runner.RunAsync();
        }
    }

    private sealed class Runner(
        string folder,
        ITestAssembly assembly,
        IEnumerable<IXunitTestCase> testCases,
        IMessageSink diagnostics,
        IMessageSink results,
        ITestFrameworkExecutionOptions options) : XunitTestAssemblyRunner(assembly, testCases, diagnostics, results, options)
    {
        protected override async Task<RunSummary> RunTestCollectionAsync(
            IMessageBus bus, ITestCollection collection, IEnumerable<IXunitTestCase> cases, CancellationTokenSource cancellation)
        {
            using var permit = await Permit.TakeAsync(folder);
            var usedBefore = ProcessorTimes.OfProcessTree();
            var watch = Stopwatch.StartNew();

            var summary = await base.RunTestCollectionAsync(bus, collection, cases, cancellation);

            var used = ProcessorTimes.OfProcessTree() - usedBefore;
            var name = string.Join('+', cases.Select(test => test.TestMethod.TestClass.Class.Name).Distinct());
            var line = $"{used.TotalSeconds:0} {watch.Elapsed.TotalSeconds:0} {name}\n";
            await File.AppendAllTextAsync(Path.Combine(folder, $"{Environment.ProcessId}.times"), line);
            return summary;
        }
    }
}
