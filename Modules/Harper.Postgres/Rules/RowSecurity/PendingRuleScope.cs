using Harper.Core.Constraints;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Permissions;
using Harper.Core.Positions;
using Harper.Core.Reading;
using Harper.Core.Schema;
using Harper.Core.Search;

namespace Harper.Core.Sql.Postgres;

/// <summary>Lets a policy follow relationships into the stored rows and into those that its transaction has written.</summary>
internal sealed class PendingRuleScope(
    IQueryScope reads, DatabaseName database, PendingRows pending, double now, ReplicationPositions positions)
    : RuleScope(now, positions)
{
    private readonly ViewScope _stored = new(reads.ViewWithHiddenRows(database), positions) { Tick = reads.Tick };

    public override TableDefinition? TableOf(TableName name) => _stored.TableOf(name);

    protected override IEnumerable<RelatedRow> Read(TableDefinition table, AttributeDefinition attribute, RecordKey value)
    {
        var written = pending.Of(database, table.Name).Rows;
        foreach (var row in _stored.RowsAt(table, attribute, value))
            if (written.IsEmpty || !written.ContainsKey(SqlKeyOf(row.Key))) yield return row;

        foreach (var key in attribute.Name == table.PrimaryKey ? [SqlKeyOf(value)] : written.Keys)
        {
            reads.Tick();
            if (written.GetValueOrDefault(key) is { } record)
                yield return new RelatedRow(RowSpace.KeyOf(table, SqlCodec.Encode(key).ToArray()), record, ExpiresAt: null);
        }

        object SqlKeyOf(RecordKey key) => SqlCodec.Decode(RowSpace.ValueOf(table, key))!;
    }
}
