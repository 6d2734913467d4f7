using Harper.Core.Storage;
using Harper.Core.Storage.Layout;

namespace Harper.Core.Snapshots;

/// <summary>Says that a copy may be answered with a snapshot.</summary>
/// <param name="Format">The newest stored format that the receiver reads.</param>
/// <param name="Id">The snapshot of which it has the bytes before <paramref name="Offset"/>; empty: none.</param>
internal sealed record SnapshotRequest(int Format, Guid Id, long Offset);

/// <summary>What the source of a snapshot sends in place of rows.</summary>
internal abstract record SnapshotMessage
{
    private const byte KeepAliveTag = 0, StartTag = 1, ChunkTag = 2;

    public abstract ByteBuilder Write(ByteBuilder to);

    /// <summary>Null: the bytes are malformed.</summary>
    public static SnapshotMessage? Read(ReadOnlySpan<byte> bytes)
    {
        var from = new ByteParser(bytes);
        try
        {
            return from.Byte() switch
            {
                KeepAliveTag => new KeepAlive(),
                StartTag => new Start(SnapshotManifest.Read(ref from), from.Number()),
                ChunkTag => new Chunk(from.Guid(), from.Number(), from.Bytes(from.Left).ToArray()),
                _ => null,
            };
        }
        catch (StoreException)
        {
            return null;
        }
    }

    /// <summary>Keeps the session open while the snapshot is prepared or installed.</summary>
    internal sealed record KeepAlive : SnapshotMessage
    {
        public override ByteBuilder Write(ByteBuilder to) => to.Byte(KeepAliveTag);
    }

    /// <summary>The chunks from this offset on follow. Both nodes also store this as the label of the snapshot's folder.</summary>
    internal sealed record Start(SnapshotManifest Manifest, long Offset) : SnapshotMessage
    {
        public override ByteBuilder Write(ByteBuilder to) => Manifest.Write(to.Byte(StartTag)).Number(Offset);
    }

    /// <summary>Bytes of one file.</summary>
    internal sealed record Chunk(Guid Id, long Offset, ReadOnlyMemory<byte> Bytes) : SnapshotMessage
    {
        public override ByteBuilder Write(ByteBuilder to) => to.Byte(ChunkTag).Guid(Id).Number(Offset).Bytes(Bytes.Span);
    }
}
