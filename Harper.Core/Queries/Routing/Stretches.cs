using System.Buffers;
using Harper.Core.Records;
using Harper.Core.Residency;

namespace Harper.Core.Routing;

/// <summary>A place of a scan.</summary>
/// <param name="Row">Null: the node cannot vouch that its row is the record, so the asker reads it by its key.</param>
internal readonly record struct ScannedRow(IndexPlace Place, Row? Row)
{
    /// <summary>Another holder should send the row. It may not know yet that it is one, because the record has just moved.</summary>
    public bool IsSpare { get; init; }

    /// <summary>What two nodes have said about one place.</summary>
    public ScannedRow With(ScannedRow other) => IsSpare ? other : other.IsSpare ? this : new(Place, null);
}

/// <summary>What a node has found in one stretch of a scan.</summary>
/// <param name="Horizon">The place up to which it has looked; null: to the end.</param>
internal sealed record ScannedStretch(List<ScannedRow> Rows, IndexPlace? Horizon)
{
    /// <exception cref="InvalidDataException">The bytes are no stretch.</exception>
    public static ScannedStretch Read(ReadOnlyMemory<byte> bytes)
    {
        var (from, rows, found) = (new StoredReader(bytes), new SentRows(), new List<ScannedRow>());
        var horizon = ReadHorizon(ref from);
        while (!from.AtEnd)
        {
            var place = HolderAnswer.ReadPlace(ref from);
            found.Add(from.Byte() != 0 ? new ScannedRow(place, null) { IsSpare = true } : new ScannedRow(place, rows.Read(ref from)));
        }

        return new ScannedStretch(found, horizon);
    }

    public ReadOnlyMemory<byte> Write()
    {
        var (bytes, rows) = (new ArrayBufferWriter<byte>(), new SentRows());
        var to = new StoredWriter(bytes);
        WriteHorizon(to, Horizon);
        foreach (var each in Rows)
        {
            HolderAnswer.WritePlace(to, each.Place);
            to.Byte(each.IsSpare ? (byte)1 : (byte)0);
            if (!each.IsSpare) rows.Write(to, each.Row);
        }

        return bytes.WrittenMemory;
    }

    internal static IndexPlace? ReadHorizon(ref StoredReader from) => from.Byte() == 0 ? null : HolderAnswer.ReadPlace(ref from);

    internal static void WriteHorizon(StoredWriter to, IndexPlace? horizon)
    {
        to.Byte(horizon is null ? (byte)0 : (byte)1);
        if (horizon is { } place) HolderAnswer.WritePlace(to, place);
    }
}

/// <summary>What a node has counted and added up in one stretch of a scan.</summary>
/// <param name="Groups">See <see cref="Sql.Sharing.PartialGroups"/>.</param>
internal sealed record TalliedStretch(double Records, ReadOnlyMemory<byte> Groups, IndexPlace? Horizon)
{
    /// <exception cref="InvalidDataException">The bytes are no tally.</exception>
    public static TalliedStretch Read(ReadOnlyMemory<byte> bytes)
    {
        var from = new StoredReader(bytes);
        var (horizon, records) = (ScannedStretch.ReadHorizon(ref from), from.Double());
        return new TalliedStretch(records, from.Rest(), horizon);
    }

    public ReadOnlyMemory<byte> Write()
    {
        var bytes = new ArrayBufferWriter<byte>();
        var to = new StoredWriter(bytes);
        ScannedStretch.WriteHorizon(to, Horizon);
        to.Double(Records);
        to.Bytes(Groups.Span);
        return bytes.WrittenMemory;
    }
}
