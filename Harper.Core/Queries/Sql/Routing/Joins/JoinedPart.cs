using System.Buffers;
using System.Collections.Immutable;
using Harper.Core.Identity;
using Harper.Core.Records;
using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Sharing;

/// <summary>One table of a <see cref="JoinedPart"/>.</summary>
/// <param name="Slots">Those of its attributes.</param>
/// <param name="On">Its filter is the condition of the join.</param>
internal sealed record JoinedTable(TableName Name, JoinKind Kind, int[] Slots, StatementPart On)
{
    /// <summary>The id of its layout; 0: every node has the table.</summary>
    public ulong Layout { get; init; }

    /// <summary>The <see cref="ColumnDigest"/> of the asker's copy, if every node has the table.</summary>
    public ulong Digest { get; init; }

    /// <summary>The changes of a routed table that the holder must have.</summary>
    public ImmutableDictionary<NodeName, double> AtLeast { get; init; } = ImmutableDictionary<NodeName, double>.Empty;
}

/// <summary>The joins and the groups of a statement, which each holder runs on its share of one table. docs/internals/wire-protocol.md has the bytes.</summary>
/// <param name="Statement">The attributes of all tables, WHERE and the groups.</param>
/// <param name="Leader">The table of which each record counts on one holder. Of the others a holder joins all that it has.</param>
/// <param name="Shown">The slots of its first row that a group brings.</param>
internal sealed record JoinedPart(StatementPart Statement, JoinedTable[] Tables, int Leader, int[] Shown)
{
    private const int MostTables = 64;

    /// <inheritdoc cref="Routing.StretchQuestion.Among"/>
    public ImmutableArray<int> Among { get; init; } = [];

    /// <summary>What the groups of the holders are merged by.</summary>
    public StatementPart Groups => Statement with { Fields = Array.FindAll(Statement.Fields, each => Shown.Contains(each.Slot)) };

    /// <inheritdoc cref="StatementPart.IsTyped"/>
    public bool IsTyped => Statement.IsTyped || Array.Exists(Tables, table => table.On.IsTyped);

    public ISqlSession? Session => Statement.Session ?? Array.Find(Tables, table => table.On.Session is not null)?.On.Session;

    /// <exception cref="InvalidDataException">The bytes are no such part.</exception>
    public static JoinedPart Read(ReadOnlyMemory<byte> bytes, Constraints.IExpressionDialect? dialect = null)
    {
        var from = new StoredReader(bytes);
        var (statement, leader, shown, among) = (StatementPart.Read(from.Counted(), dialect), from.Number(), from.Numbers(), from.Numbers());
        var tables = new JoinedTable[from.Count()];
        for (var i = 0; i < tables.Length; i++)
        {
            var table = new JoinedTable(new TableName(from.Text()), (JoinKind)from.Byte(), from.Numbers(), StatementPart.Read(from.Counted(), dialect));
            var (layout, digest, atLeast) = (Whole(ref from), Whole(ref from), table.AtLeast);
            for (var left = from.Count(); left > 0; left--) atLeast = atLeast.SetItem(new NodeName(from.Text()), from.Double());
            tables[i] = table with { Layout = layout, Digest = digest, AtLeast = atLeast };
        }

        var isSound = tables.Length is > 1 and <= MostTables && leader < tables.Length && tables[leader].Layout != 0 && among.Length > 0
            && Array.TrueForAll(tables, table => table.Kind is JoinKind.Inner or JoinKind.Left)
            && tables.SelectMany(table => table.Slots).Order().SequenceEqual(statement.Fields.Select(field => field.Slot).Distinct().Order());
        return isSound ? new JoinedPart(statement, tables, leader, shown) { Among = [.. among] }
            : throw new InvalidDataException("The join is none that this node can run.");
    }

    public ReadOnlyMemory<byte> Write()
    {
        var bytes = new ArrayBufferWriter<byte>();
        var to = new StoredWriter(bytes);
        to.Counted(Statement.Bytes.Span);
        to.Number(Leader);
        to.Numbers(Shown);
        to.Numbers(Among.AsSpan());
        to.Number(Tables.Length);
        foreach (var table in Tables)
        {
            to.Text(table.Name.Value);
            to.Byte((byte)table.Kind);
            to.Numbers(table.Slots);
            to.Counted(table.On.Bytes.Span);
            to.Double(BitConverter.UInt64BitsToDouble(table.Layout));
            to.Double(BitConverter.UInt64BitsToDouble(table.Digest));
            to.Number(table.AtLeast.Count);
            foreach (var (origin, version) in table.AtLeast)
            {
                to.Text(origin.Value);
                to.Double(version);
            }
        }

        return bytes.WrittenMemory;
    }

    private static ulong Whole(ref StoredReader from) => BitConverter.DoubleToUInt64Bits(from.Double());
}
