using System.Reflection.Metadata;
using System.Reflection.PortableExecutable;
using Actors.Deploy.Dotnet;
using Microsoft.EntityFrameworkCore.Migrations;

namespace Actors.Cli.Tests.Deploy;

/// <summary>Reads the migrations below from the assembly of these tests.</summary>
public sealed class MigrationReaderSpecs
{
    [Theory]
    [InlineData(nameof(NewTable), null)]
    [InlineData(nameof(OptionalColumn), null)]
    [InlineData(nameof(ColumnWithDefault), null)]
    [InlineData(nameof(PlainIndex), null)]
    [InlineData(nameof(RequiredColumn), "adds the required column Tickets.Rank")]
    [InlineData(nameof(UniqueIndex), "adds the unique index IX")]
    [InlineData(nameof(DroppedColumn), "drops the column Tickets.Text")]
    [InlineData(nameof(Statement), "runs SQL")]
    [InlineData(nameof(OwnHelper), "runs code whose effect is unknown")]
    public void Only_what_adds_to_the_schema_is_not_breaking(string id, string? reason)
    {
        using var assembly = new PEReader(File.OpenRead(typeof(MigrationReaderSpecs).Assembly.Location));

        var found = MigrationReader.Read(assembly.GetMetadataReader(), assembly.GetMethodBody);

        Assert.Equal(reason, Assert.Single(found, migration => migration.Id == id).Breaking);
    }

    [Migration("NewTable")]
    private sealed class NewTable : Migration
    {
        protected override void Up(MigrationBuilder migrationBuilder)
        {
            migrationBuilder.CreateTable("Notes", table => new { Id = table.Column<int>("integer", nullable: false) });
            migrationBuilder.CreateIndex("IX_Notes", "Notes", "Id", unique: true);
            migrationBuilder.AddColumn<int>("Rank", "Notes", nullable: false);
        }
    }

    [Migration("OptionalColumn")]
    private sealed class OptionalColumn : Migration
    {
        protected override void Up(MigrationBuilder migrationBuilder) =>
            migrationBuilder.AddColumn<string>(name: "Note", table: "Tickets", type: "text", nullable: true);
    }

    [Migration("ColumnWithDefault")]
    private sealed class ColumnWithDefault : Migration
    {
        protected override void Up(MigrationBuilder migrationBuilder) => migrationBuilder.AddColumn<int>("Rank", "Tickets", nullable: false, defaultValue: 0);
    }

    [Migration("PlainIndex")]
    private sealed class PlainIndex : Migration
    {
        protected override void Up(MigrationBuilder migrationBuilder) => migrationBuilder.CreateIndex(name: "IX", table: "Tickets", columns: ["A", "B"]);
    }

    [Migration("RequiredColumn")]
    private sealed class RequiredColumn : Migration
    {
        protected override void Up(MigrationBuilder migrationBuilder) => migrationBuilder.AddColumn<int>("Rank", "Tickets", nullable: false);
    }

    [Migration("UniqueIndex")]
    private sealed class UniqueIndex : Migration
    {
        protected override void Up(MigrationBuilder migrationBuilder) => migrationBuilder.CreateIndex(name: "IX", table: "Tickets", column: "A", unique: true);
    }

    [Migration("DroppedColumn")]
    private sealed class DroppedColumn : Migration
    {
        protected override void Up(MigrationBuilder migrationBuilder) => migrationBuilder.DropColumn(table: "Tickets", name: "Text");
    }

    [Migration("Statement")]
    private sealed class Statement : Migration
    {
        protected override void Up(MigrationBuilder migrationBuilder) => migrationBuilder.Sql("SELECT 1");
    }

    [Migration("OwnHelper")]
    private sealed class OwnHelper : Migration
    {
        protected override void Up(MigrationBuilder migrationBuilder) => Change(migrationBuilder);

        private static void Change(MigrationBuilder builder) => builder.DropTable("Tickets");
    }
}
