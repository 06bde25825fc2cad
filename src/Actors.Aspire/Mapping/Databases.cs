using Aspire.Hosting.ApplicationModel;

namespace Actors.Aspire.Mapping;

/// <summary>Finds the databases of <c>AddDatabase</c>. Types are matched by name, so that the package needs no integration.</summary>
internal static class Databases
{
    /// <summary>The databases of a server, by their names in it.</summary>
    public static IReadOnlyList<(string Name, IResource Resource)> Of(IResource server, IEnumerable<IResource> all) =>
    [
        .. all.OfType<IResourceWithConnectionString>().Where(resource => (resource as IResourceWithParent)?.Parent == server)
            .SelectMany(resource => resource.GetConnectionProperties().Where(property => property.Key == "DatabaseName").Select(property => (property.Value.ValueExpression, (IResource)resource))),
    ];

    /// <summary>Whether a resource is a relational database or its server.</summary>
    public static bool IsRelational(IResource resource) =>
        ((string[])["Postgres", "SqlServer", "MySql", "Oracle"]).Any(product => resource.GetType().Name.Contains(product, StringComparison.Ordinal));

    public static bool IsPostgres(IResource database) => database.GetType().Name == "PostgresDatabaseResource";

    public static (string Name, string? Script) WithScript((string Name, IResource Resource) database)
    {
        var annotation = database.Resource.Annotations.LastOrDefault(candidate => candidate.GetType().Name == "PostgresCreateDatabaseScriptAnnotation");
        return (database.Name, annotation?.GetType().GetProperty("Script")?.GetValue(annotation) as string);
    }
}
