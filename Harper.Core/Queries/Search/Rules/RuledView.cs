using Harper.Core.Commit;
using Harper.Core.Keys;
using Harper.Core.Operations;
using Harper.Core.Permissions;
using Harper.Core.Reading;
using Harper.Core.Records;
using Harper.Core.Schema;

namespace Harper.Core.Search;

/// <summary>
/// A database with only the rows of one caller. It gives no entries, columns or stamps of a table with a rule, since those would get past it.
/// </summary>
/// <param name="tick">Is called for each hidden row, so that a scan among them meets its deadline.</param>
internal sealed class RuledView(IReadView whole, RuleBinding rules, ViewScope scope, Action tick) : IReadView
{
    private Dictionary<int, long>? _estimates;

    public DatabaseCatalog Catalog => whole.Catalog;

    public double Now => whole.Now;

    /// <summary>The view was asked about a table with a rule.</summary>
    public bool HasMetRule { get; private set; }

    public bool HasBlobs => whole.HasBlobs;

    private ViewScope Scope => scope;

    /// <summary>Null: the view shows every row of the table.</summary>
    public static RowTest? RuleOf(IReadView view, TableDefinition table) => (view as RuledView)?.RuleOf(table);

    /// <summary>The search within the rule; null: the view shows every row of the table.</summary>
    public static SearchQuery? Within(IReadView view, TableDefinition table, SearchQuery query) =>
        view is RuledView ruled && ruled.RuleOf(table) is { } rule ? RuledSearch.Of(query, ruled.Resolved(rule, table), table, ruled.Scope) : null;

    public bool TryRead(TableDefinition table, RecordKey key, out VisibleRecord record)
    {
        var rule = RuleOf(table);
        if (rule is not null) scope.Admit(rule, table.Name);
        if (whole.TryRead(table, key, out record) && rule?.Passes(record.Record, scope) != false) return true;
        record = default;
        return false;
    }

    public IRecordCursor Scan(TableDefinition table, RecordKey? after = null, bool descending = false) => Sifted(table, whole.Scan(table, after, descending));

    public IRecordCursor Scan(TableDefinition table, RecordKey? after, bool descending, ScanWatch? watch) =>
        Sifted(table, whole.Scan(table, after, descending, watch));

    public IRecordCursor ScanIndex(TableDefinition table, AttributeDefinition attribute, IndexRange range, bool descending = false) =>
        Sifted(table, whole.ScanIndex(table, attribute, range, descending));

    public long Count(TableDefinition table, bool exact)
    {
        if (RuleOf(table) is not { } rule) return whole.Count(table, exact);
        if (exact) throw Refusal();
        return (_estimates ??= []).TryGetValue(table.Id, out var known) ? known
            : _estimates[table.Id] = (long)Math.Ceiling(SearchEstimates.Of(whole, table, RuledSearch.ConditionOf(Resolved(rule, table), table, scope)));
    }

    public TableStore? StoreOf(TableDefinition table) => RuleOf(table) is null ? whole.StoreOf(table) : null;

    public TableStore[] LayersOf(TableDefinition table) => RuleOf(table) is null ? whole.LayersOf(table) : [];

    public (Vectors.TableVectors Indexes, long Commit)? VectorsOf(TableDefinition table) => RuleOf(table) is null ? whole.VectorsOf(table) : null;

    public Row? ReadRow(TableDefinition table, RecordKey key) => RuleOf(table) is null ? whole.ReadRow(table, key) : throw Refusal();

    public IRowCursor ScanRows(TableDefinition table, RecordKey? after = null) => RuleOf(table) is null ? whole.ScanRows(table, after) : throw Refusal();

    public HeldStretch ReadHeld(ReadOnlyMemory<byte> after, long maxBytes) => throw Refusal();

    public IEnumerable<BlobPiece> ReadBlobs(Stamp stamp) => throw Refusal();

    public BlobPart? ReadBlob(string file, long offset) => whole.ReadBlob(file, offset);

    public void Dispose() => whole.Dispose();

    private static OperationError Refusal() => OperationError.Forbidden("This way of reading cannot apply a rule by row");

    private RowTest? RuleOf(TableDefinition table)
    {
        var rule = rules.On(Catalog, Catalog.Find(table.Name) ?? table)?.Shown;
        HasMetRule |= rule is not null;
        return rule;
    }

    private RowTest Resolved(RowTest rule, TableDefinition table) => rule.IsPlain ? rule : scope.Resolve(rule, table.Name).Test;

    private IRecordCursor Sifted(TableDefinition table, IRecordCursor records) =>
        RuleOf(table) is { } rule ? new Cursor(records, rule, table, scope, tick) : records;

    private sealed class Cursor(IRecordCursor records, RowTest rule, TableDefinition table, ViewScope scope, Action tick) : IRecordCursor
    {
        public VisibleRecord Current => records.Current;

        public bool MoveNext()
        {
            for (scope.Admit(rule, table.Name); records.MoveNext(); tick())
                if (rule.Passes(records.Current.Record, scope)) return true;
            return false;
        }

        public void Dispose() => records.Dispose();
    }
}
