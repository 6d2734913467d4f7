using System.Text.Json;
using Harper.Core.Commit;
using Harper.Core.Records;
using Harper.Core.Storage.Layout;

namespace Harper.Core.Buckets;

/// <summary>The changes of one database in a segment.</summary>
/// <param name="Blobs">The contents to which they refer; null: there are none.</param>
/// <param name="Changes">See <see cref="ChangeList"/>.</param>
internal sealed record SegmentPart(string Database, Bundle? Blobs, ReadOnlyMemory<byte> Changes);

/// <summary>One object of a chain: what all databases of a node have committed since the segment before.</summary>
/// <param name="Schema">Every table that each database has or had. Empty, unless the head says that it is here.</param>
internal sealed record Segment(ChainHead Head, ReadOnlyMemory<byte> Schema, IReadOnlyList<SegmentPart> Parts)
{
    public static Segment Read(ReadOnlyMemory<byte> bytes)
    {
        var from = new StoredReader(bytes);
        var (head, schema, parts) = (JsonSerializer.Deserialize<ChainHead>(from.Counted().Span)!, from.Counted(), new List<SegmentPart>());
        while (!from.AtEnd) parts.Add(new SegmentPart(from.Text(), JsonSerializer.Deserialize<Bundle>(from.Counted().Span), from.Counted()));
        return new Segment(head, schema, parts);
    }

    public static ReadOnlyMemory<byte> SchemaOf(IEnumerable<IDatabaseEngine> databases)
    {
        var (all, one) = (new ByteBuilder(), new ByteBuilder());
        foreach (var database in databases)
            foreach (var table in database.StoredTables)
            {
                TableCodec.Write(one.Clear(), table);
                all.Text(database.Name.Value).Number(table.Definition.Id).Number(one.Length).Bytes(one.Written);
            }

        return all.WrittenMemory;
    }

    public ILookup<string, StoredTable> ReadTables()
    {
        var tables = new List<(string Database, StoredTable Table)>();
        for (var from = new ByteParser(Schema.Span); from.Left > 0;) tables.Add((from.Name(), TableCodec.Read((int)from.Number(), from.Bytes(from.Count()))));
        return tables.ToLookup(each => each.Database, each => each.Table);
    }

    public ReadOnlyMemory<byte> Write(ByteBuilder bytes)
    {
        var head = JsonSerializer.SerializeToUtf8Bytes(Head);
        var to = new StoredWriter(bytes);
        to.Counted(head);
        to.Counted(Schema.Span);
        foreach (var part in Parts)
        {
            to.Text(part.Database);
            to.Counted(JsonSerializer.SerializeToUtf8Bytes(part.Blobs));
            to.Counted(part.Changes.Span);
        }

        return bytes.WrittenMemory;
    }
}
