using Actors.Contracts.Collections;
using Actors.Contracts.Jobs;
using Actors.Deploy.Dotnet;
using Actors.Deploy.Images;

namespace Actors.Deploy.Jobs;

/// <summary>How a job refers to what was built for it.</summary>
public static class ServiceJob
{
    /// <summary>The tag of all images that <c>pbm up</c> stores.</summary>
    public const string Tag = "latest";

    /// <summary>Where a task has a program that is no container image.</summary>
    internal const string ProgramFolder = "${NOMAD_TASK_DIR}/app";

    internal static Constraint OnWindows { get; } = new() { LeftTarget = "${attr.kernel.name}", Operand = Operands.Equal, RightTarget = NodeSummary.Windows };

    internal static bool IsForWindows(string? program) => program?.EndsWith(".exe", StringComparison.Ordinal) == true;

    /// <summary>Keeps what was built for one architecture away from nodes with another one.</summary>
    public static Constraint OnArchitecture(string architecture) => new() { LeftTarget = "${attr.cpu.arch}", Operand = Operands.Equal, RightTarget = architecture };

    /// <summary>The task with another image of its service. Everything else stays as the job file says.</summary>
    /// <param name="program">The program to run if it is no container image; null: it is one.</param>
    public static JobTask WithImage(JobTask task, StoredImage image, string? program)
    {
        if (program is null)
            return task with { Config = task.Config.SetItem("image", ConfigValue.Of(StoreAddress.OfImage(image.Repository, Tag, image.Digest))) };

        return task with
        {
            Config = task.Config.ContainsKey("command")
                ? task.Config
                : task.Config.SetItem("command", ConfigValue.Of($"{ProgramFolder}/{program}")).SetItem("work_dir", ConfigValue.Of(ProgramFolder)),
            Constraints = IsForWindows(program) ? [.. task.Constraints.Append(OnWindows).Distinct()] : task.Constraints,
            Artifacts =
            [
                .. image.Layers.Select(layer => new TaskArtifact { Source = StoreAddress.OfLayer(image.Repository, layer), Destination = "local/app" }),
                .. task.Artifacts.Where(artifact => !StoreAddress.IsLayer(artifact.Source) || artifact.Destination == Migrations.Folder),
            ],
        };
    }
}
