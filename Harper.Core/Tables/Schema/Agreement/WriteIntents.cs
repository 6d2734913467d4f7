using Harper.Core.Identity;
using Harper.Core.Values;

namespace Harper.Core.Schema;

/// <summary>How write intents are stored and found (ADR 46).</summary>
internal static class WriteIntents
{
    /// <summary>Other writes to the database wait while one batch is committed.</summary>
    public const int BatchRows = 2000, BatchBytes = 1 << 20;

    /// <summary>No column has a slash in its name.</summary>
    private const string Deleted = "/deleted";

    public static bool IsBatchFull(int rows, long bytes) => Threshold.IntentBatch.IsReached(rows, BatchRows) || bytes >= BatchBytes;

    /// <summary>The size of a record in a Raft entry, which spells out its names.</summary>
    public static int SizeOf(in EncodedRecord record) => record.Values.Length + record.Shape.NameBytes;

    public static bool IsDeletion(in EncodedRecord intent) => intent.Shape.Names is [_, Deleted];

    public static EncodedRecord Deletion(string keyColumn, ReadOnlySpan<byte> key, RecordBuilder builder)
    {
        builder.Clear();
        builder.Set(keyColumn, key);
        builder.SetBoolean(Deleted, true);
        return builder.Build();
    }

    public static TableDeclaration Committed(TableDeclaration table) => table with { Intents = table.Intents! with { IsCommitted = true } };

    public static IntentState StateOf(TableDefinition intents) => intents.Declaration!.Intents!;

    /// <summary>The intent tables of all transactions. Those of one transaction are in the order of their creation.</summary>
    public static IEnumerable<TableDefinition> In(DatabaseCatalog catalog) => catalog.Schema.IntentTables
        .OrderBy(table => table.Intents!.Order)
        .Select(table => catalog.Hidden.GetValueOrDefault(new TableName(table.StagedAs!)))
        .OfType<TableDefinition>();

    /// <inheritdoc cref="In"/>
    public static IEnumerable<TableDefinition> On(DatabaseCatalog catalog, TableName target) =>
        In(catalog).Where(table => table.Declaration!.Name == target.Value);
}
