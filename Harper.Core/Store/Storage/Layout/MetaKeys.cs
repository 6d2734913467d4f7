using System.Buffers.Binary;
using System.Numerics;

namespace Harper.Core.Storage.Layout;

/// <summary>The kinds of entries in the meta family. There is one entry per fact, each with its own checksum.</summary>
internal enum MetaKind : byte
{
    Format = 1,
    Table,
    Origin,
    Shape,
    RowCount,
    LogBytes,
    Incarnation,
    Head,
    HasHistory,
    Through,
    Floor,
    Cursor,
    Confirmed,
    PeerIncarnation,
    Copy,
    Taken,
    Given,
    Seen,
    Since,
    Rest,
    Covers,
    Parts,
    SetBack,
    CopiedAt,
    CopiedTo,
    SettledTo,
    Settled,
    RowFilter = 40,
    GivenWhole,
    TrimmedTo,
    LeftOut,
    MessagesTo,
    RowsOwed,
    ReceiptsFrom,
    Hub,
    CopiedCommits,
    RestartGaps,
    Seeded = 50,
    Run,
    EarlierRuns,
    SeenRuns,
    ForkedAt,
    RecoveredAt,
    UnreportedPurges,
    Survey = 60,
    Disguised = 70,
    FormerValues,
    IndexBuilds = 80,

    MissingRows = 90,
    MayHaveLostRows,
    DecodingFloor = 100,
    SequenceRanges = 110,
}

/// <summary>Keys of the meta family, and the checksum around its values.</summary>
internal static class MetaKeys
{
    /// <summary>The version of the stored form. It is raised when earlier versions of the program could not understand what is written.</summary>
    public const byte Format = 1;

    /// <summary>The format of a database in which a table was spread. Earlier versions would take the marks in its partial rows for values.</summary>
    public const byte SpreadFormat = 2;

    /// <summary>The format of a database in which a row was evicted. Version 0.1.0 would take such a row for counted and indexed.</summary>
    public const byte EvictedFormat = 3;

    /// <summary>The format of a database that has had a message. Earlier versions would take one in the log for a change of its row.</summary>
    public const byte MessageFormat = 4;

    /// <summary>The format of a database that has had an agreed table. Earlier versions would write to it without asking the cluster.</summary>
    public const byte AgreedFormat = 5;

    /// <summary>The format of a database that has had a routed table. Earlier versions would take its share of the rows for all of them.</summary>
    public const byte RoutedFormat = 6;

    /// <summary>The format of a database that has had a table with <c>@rows</c>. Earlier versions would serve all its rows to everybody.</summary>
    public const byte RuledFormat = 7;

    /// <summary>
    /// The format of a database in which SQL has declared something, or an attribute was renamed. Earlier versions would break the constraints, and miss the
    /// values under former names.
    /// </summary>
    public const byte DeclaredFormat = 9;

    /// <summary>
    /// The format of a database that has had an index of words. Earlier versions would take it for an index over values. Release 0.3.0 folded words
    /// differently, and wrote format 8.
    /// </summary>
    public const byte WordsFormat = 10;

    /// <summary>
    /// The format of a database that has had an online schema change. Earlier versions would query an incomplete index, and miss the default of an added
    /// column.
    /// </summary>
    public const byte OnlineFormat = 11;

    /// <summary>The format of a database whose blobs may be in RocksDB's blob files. The repair of earlier versions would lose those files.</summary>
    public const byte BlobFileFormat = 12;

    /// <summary>The format of a database that has had write intents. Earlier versions would discard those of a committed transaction.</summary>
    public const byte IntentFormat = 13;

    /// <summary>The format of a database in which a table was renamed in place. Earlier versions would send its log under the wrong name.</summary>
    public const byte RenamedTableFormat = 14;

    /// <summary>The format of a database that has had a function, a trigger or another object of ADR 53. Earlier versions would ignore it.</summary>
    public const byte ExtendedSchemaFormat = 15;

    /// <summary>The format of a database that has had a counter column or an exact increment (ADR 67). Earlier versions could not read its rows.</summary>
    public const byte CounterFormat = 16;

    /// <summary>The highest format that this version opens.</summary>
    public const byte LatestFormat = CounterFormat;

    public static void Write(ByteBuilder to, MetaKind kind, int first = 0, int second = 0)
    {
        to.Byte((byte)kind);
        if (first != 0) to.UInt32((uint)first);
        if (second != 0) to.UInt32((uint)second);
    }

    public static MetaKind Kind(ReadOnlySpan<byte> key) => (MetaKind)key[0];

    public static int First(ReadOnlySpan<byte> key) => key.Length < 5 ? 0 : (int)BinaryPrimitives.ReadUInt32BigEndian(key[1..]);

    public static int Second(ReadOnlySpan<byte> key) => key.Length < 9 ? 0 : (int)BinaryPrimitives.ReadUInt32BigEndian(key[5..]);

    /// <summary>Writes the entry, followed by its checksum. The checksum covers the key too, so that no entry can pass for another.</summary>
    public static void Put(IStoreBatch batch, ReadOnlySpan<byte> key, ByteBuilder value)
    {
        value.UInt32(Checksum(key, value.Written));
        batch.Put(Family.Meta, key, value.Written);
    }

    /// <summary>Gives the value without its checksum; false: the entry is damaged.</summary>
    public static bool TryOpen(ReadOnlySpan<byte> key, ReadOnlySpan<byte> stored, out ReadOnlySpan<byte> value)
    {
        value = default;
        if (stored.Length < 4) return false;
        value = stored[..^4];
        return BinaryPrimitives.ReadUInt32BigEndian(stored[^4..]) == Checksum(key, value);
    }

    private static uint Checksum(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        var sum = uint.MaxValue;
        foreach (var b in key) sum = BitOperations.Crc32C(sum, b);
        while (value.Length >= 8)
        {
            sum = BitOperations.Crc32C(sum, BinaryPrimitives.ReadUInt64LittleEndian(value));
            value = value[8..];
        }

        foreach (var b in value) sum = BitOperations.Crc32C(sum, b);
        return ~sum;
    }
}
