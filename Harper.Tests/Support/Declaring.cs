using Harper.Core.Agreement;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Reading;
using Harper.Core.Records;
using Harper.Core.Schema;
using Harper.Core.Transactions;
using Harper.Core.Values;

namespace Harper.Tests.Support;

/// <summary>Stands in for the leader of a cluster: it decides declarations at an engine, through the bytes of proposals and decisions.</summary>
internal sealed class Declaring(Guid origin)
{
    public Stamp Last { get; private set; } = new(0, AgreedOrigin.Of(origin));

    /// <summary>The newest decision; null: there was none.</summary>
    public Decision? Decision { get; private set; }

    /// <summary>A table with the key <c>id</c>, and further columns of whole numbers.</summary>
    public static TableDeclaration Table(string name, params string[] columns) => columns.Aggregate(
        new TableDeclaration(name) { Indexes = [new($"{name}_pkey", IndexRole.PrimaryKey, [new IndexPart("id")])] }
            .WithColumn(new("id", new ColumnType(TypeFamily.Text)) { IsRequired = true }),
        (table, column) => table.WithColumn(new(column, new ColumnType(TypeFamily.Integer))));

    public static TableDeclaration Indexed(TableDeclaration table, params string[] columns) =>
        table with { Indexes = table.Indexes.Add(new($"index{table.Indexes.Length}", IndexRole.Plain, [.. columns.Select(column => new IndexPart(column))])) };

    public static DatabaseSchema Renamed(DatabaseSchema schema, string table, string name) =>
        schema.With(schema.Table(table)!.RenamedInPlace()).RenameTable(table, name);

    public static LocalWrite Put(string table, string key, params (string Name, object? Value)[] values) =>
        new(new TableName(table), KeyCodec.FromText(key), WriteMode.Put, Records.Record([("id", key), .. values]));

    public static PendingSchema Changing(DatabaseCatalog catalog, Func<DatabaseSchema, DatabaseSchema> change) =>
        PendingSchema.None.With(catalog.Schema, change(catalog.Schema));

    /// <summary>The declaration of a stage for a table, and that table as it is once it has the stage's rows.</summary>
    public static (LocalWrite Begin, string Stage, TableDeclaration Swapped) Staging(TableDeclaration table, Guid chance)
    {
        var (stage, empty) = (HiddenTables.StageOf(table.Name, chance).Value, table.Emptied());
        var staged = empty with { StagedAs = stage };
        return (new SchemaRow(staged.RowKey, staged).ToWrite(), stage, empty with { Life = empty.Life with { Stage = stage } });
    }

    public static List<string> Rows(IReadView view, TableDefinition table, AttributeDefinition? byIndexOf = null)
    {
        var rows = new List<string>();
        using var records = byIndexOf is null ? view.Scan(table) : view.ScanIndex(table, byIndexOf, new IndexRange());
        while (records.MoveNext()) rows.Add(Records.Text(records.Current.Record));
        return rows;
    }

    /// <param name="commit">Commits at the engine.</param>
    public CommitResult Decide(
        IDatabaseEngine engine, Func<CommitRequest, CommitResult> commit, double now, IEnumerable<LocalWrite> writes, TableName? resolves = null)
    {
        var proposal = Proposal.Of(engine.Catalog, new CommitRequest.Local([.. writes], "me") { After = engine.Positions.Head });
        var proposed = Proposal.Read(proposal.Write().Span, new ShapeCache()).Request with { Resolves = resolves };
        var drafted = (CommitResult.Drafted)commit(new CommitRequest.Draft([proposed], Last, now));
        if (drafted.Transactions.IsEmpty) return drafted.Results[0];
        var decision = new Decision(engine.Name, Last, drafted.Transactions[^1].Stamp, "group", drafted.Since).With(drafted.Transactions);
        Decision = Decision.Read(decision.Bytes);
        foreach (var request in Decision.CommitsFor(engine.Catalog, Last.Version)!) _ = (CommitResult.Applied)commit(request);
        Last = decision.Last;
        return drafted.Results[0];
    }
}
