using Harper.Core.Postgres;
using Harper.Core.Schema;
using Harper.Core.Storage.Layout;
using Harper.Core.Values;

namespace Harper.Core.Sql.Postgres;

/// <summary>Encodes decoded transactions as the messages of <c>pgoutput</c>. Those of version 1 are valid in all later versions.</summary>
internal sealed class PgOutputWriter(PgReplies replies, PgContext context, bool isBinary)
{
    private const double Year2000Ms = 946_684_800_000;
    private const int FirstUserOid = 16_384, FirstTransactionId = 3;

    /// <summary>The last description that was sent for each table.</summary>
    private readonly Dictionary<string, SentRelation> _sent = [];
    private DecodedEvent.Begin _transaction = new(0, 0);

    /// <summary>Milliseconds since 1970.</summary>
    public double Now { get; set; }

    public void Keepalive(double position, bool wantsReply)
    {
        var to = Int64(replies.Begin('d').Byte((byte)'k'), Lsn.After(position).Value);
        replies.End(Time(to, Now).Byte(wantsReply ? (byte)1 : (byte)0));
    }

    public void Write(DecodedEvent step)
    {
        switch (step)
        {
            case DecodedEvent.Begin begin:
                _transaction = begin;
                var id = FirstTransactionId + (uint)(Lsn.After(begin.Position).Value % int.MaxValue);
                replies.End(Time(Int64(Start('B'), Lsn.OfCommit(begin.Position).Value), begin.Time).UInt32(id));
                break;
            case DecodedEvent.RowChange change:
                WriteRow(change);
                break;
            case DecodedEvent.Truncate truncate:
                var oids = truncate.Tables.ConvertAll(table => Describe(table).Oid);
                replies.End(oids.Aggregate(Start('T').UInt32((uint)oids.Count).Byte(0), (to, oid) => to.UInt32(oid)));
                break;
            case DecodedEvent.Commit:
                var commit = Int64(Start('C').Byte(0), Lsn.OfCommit(_transaction.Position).Value);
                replies.End(Time(Int64(commit, Lsn.After(_transaction.Position).Value), _transaction.Time));
                break;
        }
    }

    private static ByteBuilder Int64(ByteBuilder to, ulong value) => to.UInt32((uint)(value >> 32)).UInt32((uint)value);

    private static ByteBuilder Time(ByteBuilder to, double milliseconds) => Int64(to, (ulong)(long)((milliseconds - Year2000Ms) * 1000));

    private static object ValueOf(PgColumn column, object stored) => !SqlCodec.HasBlob(stored) ? column.Read(stored)
        : throw PgError.NotServed($"replicating the uploaded file in column \"{column.Name}\"", "publish a column list without it");

    private ByteBuilder Start(char kind)
    {
        var lsn = kind == 'C' ? Lsn.After(_transaction.Position) : Lsn.OfRows(_transaction.Position);
        var to = Int64(Int64(replies.Begin('d').Byte((byte)'w'), lsn.Value), lsn.Value);
        return Time(to, Now).Byte((byte)kind);
    }

    private void WriteRow(DecodedEvent.RowChange change)
    {
        var (table, relation) = (change.Table, Describe(change.Table));
        var to = Start(change.Before is null ? 'I' : change.After is null ? 'D' : 'U').UInt32(relation.Oid);
        if (change.Before is { } before)
        {
            if (table.HasFullIdentity) WriteTuple(to, 'O', relation, before);
            else if (change.After is not { } next || Array.Exists(table.Identity, column => PublishedTable.Differs(column.Name, before, next)))
                WriteTuple(to, 'K', relation, before);
        }

        if (change.After is { } after) WriteTuple(to, 'N', relation, after);
        replies.End(to);
    }

    private void WriteTuple(ByteBuilder to, char kind, SentRelation relation, in EncodedRecord row)
    {
        to.Byte((byte)kind).UInt16((ushort)relation.Columns.Length);
        foreach (var (column, isKey) in relation.Columns)
        {
            if ((isKey || kind != 'K') && RecordReader.TryFind(row, column.Name, out var encoded) && SqlCodec.Decode(encoded) is { } stored)
                PgBinary.Write(ValueOf(column, stored), column.Type, isBinary, context, to.Byte((byte)(isBinary ? 'b' : 't')));
            else to.Byte((byte)'n');
        }
    }

    private SentRelation Describe(PublishedTable table)
    {
        var name = table.Declaration.Name;
        if (_sent.TryGetValue(name, out var known) && known.Table == table) return known;
        var oid = known?.Oid ?? (uint)PgCatalog.OidOf($"{context.Settings.Database}/{name}");
        while (known is null && _sent.Values.Any(other => other.Oid == oid)) oid++;
        var relation = new SentRelation(table, oid, Array.ConvertAll(table.Columns, column => (ColumnOf(column), table.Identity.Contains(column))));
        foreach (var type in relation.Columns.Select(one => one.Column.Type).Where(type => type.Oid >= FirstUserOid)) Describe(type);

        var to = PgReplies.Text(PgReplies.Text(Start('R').UInt32(oid), table.Schema), table.Name);
        to.Byte((byte)(table.HasFullIdentity ? 'f' : 'd')).UInt16((ushort)relation.Columns.Length);
        foreach (var (column, isKey) in relation.Columns)
            PgReplies.Text(to.Byte(isKey ? (byte)1 : (byte)0), column.Name).UInt32((uint)column.Type.Oid).UInt32((uint)column.Modifier);
        replies.End(to);
        return _sent[name] = relation;
    }

    private void Describe(PgType type)
    {
        var path = (type.Element ?? type).Name.Split('.', 2);
        var to = PgReplies.Text(Start('Y').UInt32((uint)type.Oid), path.Length > 1 ? path[0] : PgCatalog.PublicName);
        replies.End(PgReplies.Text(to, type.Element is null ? path[^1] : "_" + path[^1]));
    }

    private PgColumn ColumnOf(ColumnDeclaration column) =>
        new(new AttributeDefinition(0, column.Name).As(column.Type), isComputed: false, () => Sorts.None) { Schema = context.Settings.Database };

    private sealed record SentRelation(PublishedTable Table, uint Oid, (PgColumn Column, bool IsKey)[] Columns);
}
