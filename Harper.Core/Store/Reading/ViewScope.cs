using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Operations;
using Harper.Core.Permissions;
using Harper.Core.Positions;
using Harper.Core.Schema;

namespace Harper.Core.Reading;

/// <summary>Lets a reader's rules look into the snapshot that it reads, so that a row and its memberships are of one moment.</summary>
/// <param name="view">Has the hidden rows too.</param>
internal sealed class ViewScope(IReadView view, ReplicationPositions positions) : RuleScope(view.Now, positions)
{
    private Dictionary<RowTest, ResolvedRule>? _resolved;
    private RowTest? _admitted;

    /// <summary>Is called while an index is read, so that a long look meets its deadline.</summary>
    public Action? Tick { get; init; }

    /// <summary>Learns when time alone changes a verdict.</summary>
    public ExpiryWatch? Watch { get; init; }

    public override TableDefinition? TableOf(TableName name) => view.Catalog.Find(name);

    /// <exception cref="OperationError">403: this node cannot judge by the rule.</exception>
    public ViewScope Admit(RowTest rule, TableName table)
    {
        if (rule != _admitted && FaultOf(rule) is { } fault) throw new OperationError(403, RowRights.Unjudged(table, fault));
        _admitted = rule;
        return this;
    }

    /// <inheritdoc cref="Admit"/>
    public ResolvedRule Resolve(RowTest rule, TableName table) =>
        (_resolved ??= []).GetValueOrDefault(rule) ?? (_resolved[rule] = new ResolvedRule(rule, Admit(rule, table)));

    public override void NoteChangeAt(double? time)
    {
        base.NoteChangeAt(time);
        if (Watch is not null && Until is { } until && !(Watch.First <= until)) Watch.First = until;
    }

    /// <inheritdoc cref="RuleScope.Read"/>
    public IEnumerable<RelatedRow> RowsAt(TableDefinition table, AttributeDefinition attribute, RecordKey value) =>
        Read(table, attribute, value);

    protected override IEnumerable<RelatedRow> Read(TableDefinition table, AttributeDefinition attribute, RecordKey value) =>
        attribute.Name != table.PrimaryKey ? ReadIndex(table, attribute, value) : view.TryRead(table, value, out var record) ? [RowOf(record)] : [];

    private static RelatedRow RowOf(in VisibleRecord record) => new(record.Key, record.Record, record.ExpiresAt);

    private IEnumerable<RelatedRow> ReadIndex(TableDefinition table, AttributeDefinition attribute, RecordKey value)
    {
        // The index may still be building. The caller tests each record.
        using var records = attribute.Indexed ? view.ScanIndex(table, attribute, new IndexRange(value.Bytes, true, value.Bytes, true)) : view.Scan(table);
        while (records.MoveNext())
        {
            yield return RowOf(records.Current);
            Tick?.Invoke();
        }
    }
}
