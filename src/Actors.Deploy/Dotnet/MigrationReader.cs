using System.Reflection.Metadata;
using Actors.State.Jobs;

namespace Actors.Deploy.Dotnet;

/// <summary>
/// Finds the migrations of EF Core in an assembly, and classes each by the calls of its method <c>Up</c>. None of the user's code runs.
/// New tables, sequences, indexes that are not unique, and columns that need no value only add. Everything else counts as breaking.
/// </summary>
internal static class MigrationReader
{
    private const string Builder = "MigrationBuilder";
    private const string UnknownCode = "runs code whose effect is unknown";

    // Positions among the parameters of the builder's methods. They have not changed since EF Core 3.
    private const int UniqueOfIndex = 4;
    private const int NullableOfColumn = 7;
    private const int DefaultsOfColumn = 3;

    public static IEnumerable<SchemaChange> Read(MetadataReader metadata, Func<int, MethodBodyBlock> bodyAt)
    {
        foreach (var type in metadata.TypeDefinitions.Select(metadata.GetTypeDefinition))
        {
            if (FindId(metadata, type) is not { } id) continue;
            var up = type.GetMethods().Select(metadata.GetMethodDefinition).Where(method => metadata.StringComparer.Equals(method.Name, "Up")).ToList();
            var calls = up is [{ RelativeVirtualAddress: > 0 and var address }] ? new MethodCalls(metadata).Read(bodyAt(address)) : null;
            yield return new SchemaChange(id, calls is null ? UnknownCode : FindBreak(calls));
        }
    }

    private static string? FindId(MetadataReader metadata, TypeDefinition type)
    {
        foreach (var attribute in type.GetCustomAttributes().Select(metadata.GetCustomAttribute))
        {
            if (MethodCalls.Describe(metadata, attribute.Constructor).Type != "MigrationAttribute") continue;
            var value = metadata.GetBlobReader(attribute.Value);
            value.ReadUInt16();
            return value.ReadSerializedString();
        }

        return null;
    }

    private static string? FindBreak(List<MethodCall> calls)
    {
        var newTables = new HashSet<string>();
        foreach (var call in calls.Where(call => call.Type == Builder || call.Arguments.Contains(MethodCalls.Parameter)))
        {
            if (call.Type != Builder || call.Arguments[0] != MethodCalls.Parameter) return UnknownCode;
            var operation = new Operation(call.Name, call.Arguments[1..]);
            if (operation.Name == "CreateTable") newTables.Add(operation.Text(0));
            else if (!IsAdditive(operation, newTables)) return Describe(operation);
        }

        return null;
    }

    // No earlier version uses a table that is new.
    private static bool IsAdditive(Operation operation, HashSet<string> newTables) => operation.Name switch
    {
        "EnsureSchema" or "CreateSequence" or "get_ActiveProvider" => true,
        "InsertData" => operation.Arguments[0] is string table && newTables.Contains(table),
        "AddColumn" or "CreateIndex" or "AddForeignKey" when operation.Arguments[1] is string table && newTables.Contains(table) => true,
        "CreateIndex" => operation.Arguments.ElementAtOrDefault(UniqueOfIndex) is 0,
        "AddColumn" => operation.Arguments.ElementAtOrDefault(NullableOfColumn) is 1
            || operation.Arguments.Skip(NullableOfColumn + 1).Take(DefaultsOfColumn).Any(value => value is not null),
        _ => false,
    };

    private static string Describe(Operation operation)
    {
        var column = $"{operation.Text(1)}.{operation.Text(0)}";
        return operation.Name switch
        {
            "Sql" => "runs SQL",
            "AddColumn" => $"adds the required column {column}",
            "DropColumn" => $"drops the column {column}",
            "RenameColumn" => $"renames the column {column}",
            "AlterColumn" => $"changes the column {column}",
            "DropTable" => $"drops the table {operation.Text(0)}",
            "RenameTable" => $"renames the table {operation.Text(0)}",
            "CreateIndex" => $"adds the unique index {operation.Text(0)}",
            _ => $"calls {operation.Name}",
        };
    }

    private sealed record Operation(string Name, object?[] Arguments)
    {
        public string Text(int position) => Arguments.ElementAtOrDefault(position) as string ?? "?";
    }
}
