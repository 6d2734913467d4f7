using System.Collections.Immutable;
using Harper.Core.Identity;
using Harper.Core.Records;
using Harper.Core.Storage.Layout;

namespace Harper.Core.Edges;

[Flags]
internal enum RowNoteKind : byte
{
    None = 0,

    /// <summary>This node had nothing under the key before.</summary>
    New = 1,

    /// <summary>The row is made of this change alone.</summary>
    Whole = 2,

    /// <summary>
    /// An edge made the change to a row of its own, or to one that it has just given away. The change is given even if the filter is another by then,
    /// so that it is not lost.
    /// </summary>
    Given = 4,

    /// <summary>The row had a newer change already, so the tags do not say whose it was at this one.</summary>
    Superseded = 8,

    /// <summary>The row has earlier writes of this edge, from before a hub made it match the sending filter. They are sent ahead of this change.</summary>
    FollowsUnsent = 16,

    /// <summary>
    /// A copy has brought this change, and it is logged only for the edges. Another peer could not tell an increment that it has folded from a late one,
    /// and would show a row of a Raft commit without the rest of that commit.
    /// </summary>
    CopiedForEdges = 32,
}

/// <summary>
/// Whose a row was before and after a logged change, as the tags of its watched attributes. Patches and deletes do not say that themselves, and when a stream
/// reads them the row may be another's.
/// </summary>
internal sealed record RowNote(ImmutableArray<ulong> Before, ImmutableArray<ulong> After, RowNoteKind Kind)
{
    /// <summary>For the stub of a change that an edge made to a row that is not its own.</summary>
    public static readonly RowNote Refusal = new([], [], RowNoteKind.None);

    public static RowNote Of(ImmutableArray<string> attributes, Row? before, Row? after, Stamp stamp)
    {
        var isWhole = before is null || (after is { Patched.IsEmpty: true, Adds.IsEmpty: true } && after.Base == stamp);
        var kind = (before is null ? RowNoteKind.New : RowNoteKind.None) | (isWhole ? RowNoteKind.Whole : RowNoteKind.None);
        if (before?.Latest > stamp) kind |= RowNoteKind.Superseded;
        return new RowNote(TagsOf(attributes, before), TagsOf(attributes, after), kind);
    }

    /// <summary>Marks a change that an edge gives under the filter that it has now.</summary>
    public RowNote GivenUnder(ImmutableDictionary<NodeName, RowFilter> filters, NodeName self, TableName table) => filters.Values.Any(filter =>
        filter.Edge == self && filter.Up.GetValueOrDefault(table) is { } own && (own.IsAmong(Before) || own.IsAmong(After)))
        ? this with { Kind = Kind | RowNoteKind.Given } : this;

    /// <summary>For each table, the attributes by which this node sends rows to some peer.</summary>
    public static ImmutableDictionary<TableName, ImmutableArray<string>> Watched(ImmutableDictionary<NodeName, RowFilter> filters, NodeName self) =>
        filters.Values.SelectMany(filter => filter.Edge == self ? filter.Up : filter.Down).GroupBy(each => each.Key, each => each.Value.Attribute)
            .ToImmutableDictionary(table => table.Key, table => table.Distinct().ToImmutableArray());

    public static RowNote Read(ref ByteParser parser) => new(ReadTags(ref parser), ReadTags(ref parser), (RowNoteKind)parser.Byte());

    public void Write(ByteBuilder to)
    {
        Write(to, Before);
        Write(to, After);
        to.Byte((byte)Kind);
    }

    private static ImmutableArray<ulong> TagsOf(ImmutableArray<string> attributes, Row? row) =>
        row is null ? [] : [.. attributes.Select(attribute => RowCondition.TagOf(attribute, row)).OfType<ulong>()];

    private static void Write(ByteBuilder to, ImmutableArray<ulong> tags)
    {
        to.Number(tags.Length);
        Span<byte> bytes = stackalloc byte[sizeof(ulong)];
        foreach (var tag in tags)
        {
            System.Buffers.Binary.BinaryPrimitives.WriteUInt64BigEndian(bytes, tag);
            to.Bytes(bytes);
        }
    }

    private static ImmutableArray<ulong> ReadTags(ref ByteParser parser)
    {
        var tags = ImmutableArray.CreateBuilder<ulong>(parser.Count());
        while (tags.Count < tags.Capacity) tags.Add(System.Buffers.Binary.BinaryPrimitives.ReadUInt64BigEndian(parser.Bytes(sizeof(ulong))));
        return tags.MoveToImmutable();
    }
}
