using Harper.Core.Keys;
using Harper.Core.Records;
using Harper.Core.Schema;
using Harper.Core.Storage;
using Harper.Core.Storage.Layout;

namespace Harper.Core.Routing;

/// <summary>Lists the passing rows of a table by the version of their last write. It lies among the declared indexes, under an id that none has.</summary>
internal static class PassingIndex
{
    public const ushort Attribute = 0;

    public static int SpaceOf(int table) => DeclaredIndex.SpaceOf(table);

    public static byte[] PrefixOf(int table) => StoreKeys.Attribute(SpaceOf(table), Attribute);

    /// <summary>Null: the row has no entry.</summary>
    public static double? VersionOf(Row? row) => row is { IsPassing: true } ? row.Latest.Version : null;

    /// <summary>The entries above a version, oldest first. The cursor ends with the enumeration.</summary>
    public static IEnumerable<(double Version, RecordKey Key)> Read(Func<IStoreCursor> open, int table, double after)
    {
        using var cursor = open();
        var (prefix, start) = (PrefixOf(table), new ByteBuilder(16));
        StoreKeys.Timed(start, SpaceOf(table), Attribute, Math.BitIncrement(after), default);
        cursor.SetPrefix(prefix);
        for (cursor.Seek(start.Written); cursor.Valid && cursor.Key.StartsWith(prefix); cursor.Next())
            yield return (StoreKeys.TimeOf(cursor.Key), new RecordKey(StoreKeys.KeyOfTimed(cursor.Key).ToArray()));
    }
}
