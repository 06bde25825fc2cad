using System.Text.Json.Nodes;

namespace Actors.Testing.Commands;

/// <summary>A job that callers share.</summary>
/// <param name="Id">Its ID, which begins with its kind.</param>
/// <param name="Namespace">Its namespace.</param>
internal sealed record SharedJob(string Id, string Namespace = "default")
{
    public string Kind => Id[..Id.IndexOf('-', StringComparison.Ordinal)];

    /// <summary>The path of the job below <c>/v1/job</c>, with its namespace.</summary>
    public string Path(string rest = "", string query = "")
    {
        var parameters = string.Join('&', new[] { Namespace == "default" ? "" : $"namespace={Namespace}", query }.Where(part => part.Length > 0));
        return $"/v1/job/{Id}{rest}{(parameters.Length == 0 ? "" : $"?{parameters}")}";
    }
}

/// <summary>The definitions of the jobs. Their tasks are cheap: most only exist in the client.</summary>
internal static class JobDefinitions
{
    /// <summary>The meta of real clients that names the directory for the locks of tasks.</summary>
    public const string LocksMeta = "locks";

    /// <summary>File in that directory with the instances that ran twice at once, and their nodes.</summary>
    public const string TwiceFile = "twice";

    // Holds a lock of its instance's name. The lock is free when the process has ended, which takes a while after it was asked to.
    private const string LockedTask =
        "exec 9>>\"$LOCKS/$NOMAD_ALLOC_NAME\"; holder=\"$LOCKS/$NOMAD_ALLOC_NAME.node\"; "
        + "if flock -n 9; then echo $NODE >\"$holder\"; else echo \"$NOMAD_ALLOC_NAME: $NOMAD_ALLOC_ID on node $NODE, beside one on node $(cat \"$holder\")\" >>\"$LOCKS/twice\"; fi; "
        + "trap '' HUP; trap 'kill $!; sleep 0.3; exit 0' TERM INT; sleep 100000 9>&- & wait";

    /// <summary>The jobs of a run.</summary>
    public static IReadOnlyList<SharedJob> All { get; } =
    [
        new("locked-1"), new("locked-2"), new("mock-1"), new("mock-2", "team"), new("canary-1"), new("revert-1"), new("typo-1"), new("typo-2"), new("fails-1"),
        new("batch-1"), new("batch-2", "team"), new("system-1"), new("sysbatch-1"), new("periodic-1"), new("periodic-2"), new("dispatch-1"),
    ];

    /// <summary>Kinds of jobs whose instances run until they are stopped.</summary>
    public static bool IsService(string id) => id.StartsWith("locked-", StringComparison.Ordinal) || id.StartsWith("mock-", StringComparison.Ordinal)
        || id.StartsWith("canary-", StringComparison.Ordinal) || id.StartsWith("revert-", StringComparison.Ordinal);

    /// <summary>The body of a registration.</summary>
    public static JsonObject Define(SharedJob job, int count, int write)
    {
        var definition = new JsonObject
        {
            ["ID"] = job.Id,
            ["Type"] = job.Kind switch { "batch" or "periodic" or "dispatch" => "batch", "system" => "system", "sysbatch" => "sysbatch", _ => "service" },
            ["Meta"] = new JsonObject { ["write"] = $"{write}" },
        };
        if (job.Namespace != "default") definition["Namespace"] = job.Namespace;
        var group = new JsonObject { ["Name"] = "g", ["Tasks"] = new JsonArray(Task(job.Kind)) };
        if (job.Kind is not ("system" or "sysbatch")) group["Count"] = count;
        switch (job.Kind)
        {
            case "locked" or "mock" or "revert" or "canary" or "typo":
                definition["Update"] = new JsonObject
                {
                    ["MaxParallel"] = 2,
                    ["MinHealthyTime"] = 100_000_000,
                    ["HealthyDeadline"] = 15_000_000_000,
                    ["ProgressDeadline"] = 20_000_000_000,
                    ["AutoRevert"] = job.Kind == "revert",
                    ["Canary"] = job.Kind == "canary" ? 1 : 0,
                };
                if (job.Kind == "typo") definition["Constraints"] = new JsonArray(new JsonObject { ["LTarget"] = "${attr.kernel.name}", ["RTarget"] = "linus", ["Operand"] = "=" });
                break;
            case "periodic":
                definition["Periodic"] = new JsonObject { ["Enabled"] = true, ["SpecType"] = "cron", ["Spec"] = "0 0 1 1 *", ["ProhibitOverlap"] = job.Id == "periodic-2" };
                break;
            case "dispatch":
                definition["ParameterizedJob"] = new JsonObject { ["Payload"] = "optional" };
                break;
        }

        if (job.Kind is not ("system" or "sysbatch"))
            group["ReschedulePolicy"] = new JsonObject { ["Delay"] = 5_000_000_000, ["DelayFunction"] = "constant", ["Unlimited"] = true, ["Attempts"] = 0, ["Interval"] = 0 };
        group["RestartPolicy"] = new JsonObject { ["Attempts"] = 1, ["Interval"] = 5_000_000_000, ["Delay"] = 100_000_000, ["Mode"] = job.Kind == "fails" ? "fail" : "delay" };
        definition["TaskGroups"] = new JsonArray(group);
        return new JsonObject { ["Job"] = definition };
    }

    private static JsonObject Task(string kind)
    {
        var task = new JsonObject { ["Name"] = "t", ["Driver"] = "mock_driver", ["Resources"] = new JsonObject { ["CPU"] = 20, ["MemoryMB"] = 10 } };
        if (kind == "locked")
        {
            task["Driver"] = "raw_exec";
            task["Config"] = new JsonObject { ["command"] = "/bin/sh", ["args"] = new JsonArray("-c", LockedTask) };
            task["Env"] = new JsonObject { ["LOCKS"] = $"${{meta.{LocksMeta}}}", ["NODE"] = "${node.unique.id}" };
        }
        else
        {
            task["Config"] = kind switch
            {
                "batch" or "sysbatch" or "periodic" or "dispatch" => new JsonObject { ["run_for"] = "300ms" },
                "fails" => new JsonObject { ["run_for"] = "100ms", ["exit_code"] = 1 },
                _ => new JsonObject { ["run_for"] = "10h" },
            };
        }

        return task;
    }
}
