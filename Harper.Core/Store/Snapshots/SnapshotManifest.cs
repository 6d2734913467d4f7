using System.Collections.Immutable;
using Harper.Core.Identity;
using Harper.Core.Positions;
using Harper.Core.Storage;
using Harper.Core.Storage.Layout;

namespace Harper.Core.Snapshots;

/// <summary>Describes a snapshot. Its files are sent one after the other, so a single offset says how far a transfer is.</summary>
internal sealed record SnapshotManifest(Guid Id, NodeName Source)
{
    /// <summary>See <see cref="SnapshotRules.TermsOf"/>.</summary>
    public required string Terms { get; init; }

    /// <summary>The position of the source's log.</summary>
    public required double Head { get; init; }

    /// <summary>The rows are complete up to this version vector.</summary>
    public required ImmutableDictionary<NodeName, double> Vector { get; init; }

    /// <summary>No row has a newer version of an origin.</summary>
    public required ImmutableDictionary<NodeName, double> Newest { get; init; }

    /// <summary>False: a change below the vector may be missing, because it was quarantined or filtered on its way to the source.</summary>
    public required bool HasAllChanges { get; init; }

    public required long Rows { get; init; }

    /// <summary>See <see cref="SnapshotRules.UnloggedDrops"/>.</summary>
    public required long UnloggedDrops { get; init; }

    public ImmutableArray<StoreFile> Files
    {
        get;
        init => (field, Bytes) = (value, value.Sum(file => file.Length));
    } = [];

    public long Bytes { get; private init; }

    /// <summary>Estimates the rows in the first bytes, for the status.</summary>
    public long RowsIn(long bytes) => (long)(Rows * ((double)bytes / Math.Max(1, Bytes)));

    /// <summary>The file that contains a byte, and the offset within it.</summary>
    public (StoreFile File, long Offset) Locate(long offset)
    {
        foreach (var file in Files)
        {
            if (offset < file.Length) return (file, offset);
            offset -= file.Length;
        }

        throw new SnapshotException("it has more bytes than its manifest lists");
    }

    public ByteBuilder Write(ByteBuilder to)
    {
        to.Guid(Id).Text(Source.Value).Text(Terms).Double(Head);
        PositionsStore.WriteVector(to, Vector);
        PositionsStore.WriteVector(to, Newest);
        to.Byte(Convert.ToByte(HasAllChanges)).Number(Rows).Number(UnloggedDrops).Number(Files.Length);
        foreach (var file in Files) to.Text(file.Name).Number(file.Length);
        return to;
    }

    public static SnapshotManifest Read(ref ByteParser from) => new(from.Guid(), new NodeName(from.Name()))
    {
        Terms = from.Name(),
        Head = from.Double(),
        Vector = PositionsStore.ReadVector(ref from),
        Newest = PositionsStore.ReadVector(ref from),
        HasAllChanges = from.Byte() != 0,
        Rows = from.Number(),
        UnloggedDrops = from.Number(),
        Files = ReadFiles(ref from),
    };

    private static ImmutableArray<StoreFile> ReadFiles(ref ByteParser from)
    {
        var files = new StoreFile[from.Count()];
        for (var i = 0; i < files.Length; i++)
        {
            files[i] = new StoreFile(from.Name(), from.Number());
            if (files[i].Length <= 0 || files[i].Length > long.MaxValue / files.Length)
                throw new StoreException(StoreFault.Corrupt, "a file of a snapshot has an impossible length");
        }

        return [.. files];
    }
}
