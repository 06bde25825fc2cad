// Runs the specification of raw_exec on the system on which it is started. A test runner needs the SDK, which Wine lacks,
// and could not be the supervisor of tasks. The arguments name the tests that this system cannot pass.
using System.Reflection;
using Actors.DriverRun;
using Actors.Machine.Portable;
using Xunit;

if (args is [SupervisorProgram.Argument, var control]) return await SupervisorProgram.RunAsync(control);
if (args is [Puppet.Argument, .. var role]) return Puppet.Play(role);

var tests = typeof(RawExecSpecification).GetMethods().Where(method => method.IsDefined(typeof(FactAttribute))).ToList();
if (args.Except(tests.Select(test => test.Name)).FirstOrDefault() is { } unknown) throw new ArgumentException($"There is no test {unknown}.");

var (passed, failed) = (0, 0);
foreach (var test in tests.Where(test => !args.Contains(test.Name)))
{
    foreach (var row in test.GetCustomAttributes<InlineDataAttribute>().SelectMany(data => data.GetData(test)).DefaultIfEmpty([]))
    {
        try
        {
            await RunAsync(test, row);
            Console.WriteLine($"passed {test.Name}");
            passed++;
        }
        catch (Exception e)
        {
            Console.WriteLine($"FAILED {test.Name}: {e}");
            failed++;
        }
    }
}

Console.WriteLine($"{passed} passed, {failed} failed");
return failed == 0 ? 0 : 1;

static async Task RunAsync(MethodInfo test, object[] row)
{
    var specification = new RawExecSpecification();
    try
    {
        await (test.Invoke(specification, row) as Task ?? Task.CompletedTask);
    }
    finally
    {
        await specification.DisposeAsync();
    }
}
