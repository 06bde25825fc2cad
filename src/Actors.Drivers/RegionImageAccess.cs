using Actors.Contracts.Collections;

namespace Actors.Drivers;

/// <summary>Which of the region's images a task may run without credentials of its own.</summary>
/// <param name="Root">The agent from which this node pulls them, such as <c>http://127.0.0.1:4646/</c>.</param>
/// <param name="Namespaces">The namespace of its job, and those for which the servers checked the job's rights.</param>
internal sealed record RegionImageAccess(string Root, EquatableList<string> Namespaces)
{
    /// <summary>How a job gets the images of another namespace.</summary>
    public static string Advice(string ofNamespace) =>
        $"Write its name as {Contracts.Images.RegionImage.Host}/{ofNamespace}/… in the job, and register the job with a token that has read-job in that namespace";
}
