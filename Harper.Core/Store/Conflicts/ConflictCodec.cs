using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Records;
using Harper.Core.Storage;
using Harper.Core.Storage.Layout;
using Harper.Core.TransactionLog;
using Harper.Core.Transactions;
using Harper.Core.Values;

namespace Harper.Core.Conflicts;

/// <summary>The form in which a conflict is stored and shown to other nodes. It spells all names out, so it needs no dictionary.</summary>
internal static class ConflictCodec
{
    private const byte Format = 1;

    public static byte[] Write(Conflict conflict)
    {
        var to = new ByteBuilder().Byte(Format).Text(conflict.Database.Value).Text(conflict.Table.Value).Number(conflict.Key.Length).Bytes(conflict.Key.Span);
        to.Number(conflict.Attributes.Length);
        foreach (var name in conflict.Attributes) to.Text(name);
        Write(to, conflict.Lost);
        Write(to, conflict.Won);
        to.Double(conflict.NoticedAt).Text(conflict.User).Double(conflict.EndsAt ?? double.NaN).Double(conflict.OwnExpiry ?? double.NaN);

        // Earlier versions do not read so far.
        if (conflict.IsWonByDevice) to.Byte(1);
        return to.Written.ToArray();
    }

    /// <exception cref="StoreException">The bytes are no conflict.</exception>
    public static Conflict Read(ReadOnlySpan<byte> bytes)
    {
        var parser = new ByteParser(bytes);
        if (parser.Byte() != Format) throw new StoreException(StoreFault.UnknownFormat, "a conflict was noted by a later version of this program");
        var (database, table) = (new DatabaseName(parser.Name()), new TableName(parser.Name()));
        var key = new RecordKey(parser.Bytes(parser.Count()).ToArray());
        var attributes = new string[parser.Count()];
        for (var i = 0; i < attributes.Length; i++) attributes[i] = parser.Name();
        return new Conflict(database, table, key, [.. attributes], ReadSide(ref parser), ReadSide(ref parser))
        {
            NoticedAt = parser.Double(),
            User = parser.Text(),
            EndsAt = Time(parser.Double()),
            OwnExpiry = Time(parser.Double()),
            IsWonByDevice = parser.Left > 0 && parser.Byte() == 1,
        };
    }

    private static double? Time(double stored) => double.IsNaN(stored) ? null : stored;

    private static void Write(ByteBuilder to, ConflictSide side)
    {
        to.Double(side.Stamp.Version).Text(side.Stamp.Origin.Value).Byte((byte)side.Kind).Byte(side.Value is null ? (byte)0 : (byte)1);
        if (side.Value is not { } value) return;
        LogEntryCodec.WriteShape(to, value.Shape, null);
        to.Number(value.Values.Length).Bytes(value.Values.Span);
    }

    private static ConflictSide ReadSide(ref ByteParser parser) => new(
        new Stamp(parser.Double(), new NodeName(parser.Name())),
        (ChangeKind)parser.Byte(),
        parser.Byte() == 0 ? null : new EncodedRecord(LogEntryCodec.ReadShape(ref parser, null), parser.Bytes(parser.Count()).ToArray()));
}
