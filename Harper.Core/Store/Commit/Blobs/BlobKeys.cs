using System.Buffers.Binary;
using Harper.Core.Storage;
using Harper.Core.Storage.Layout;

namespace Harper.Core.Commit;

/// <summary>
/// The keys of blob contents. Each content is stored once, under an id of its own, and is found by its SHA-256.
/// <code>
/// 1, id, offset                content, in pieces
/// 2, id                        sender, file, whether it is complete. No record refers to it yet: removed when the database is opened
/// 3, digest                    id, length, references, position at which the last reference went
/// 4, position, digest          without references since then: removed when the log up to there is
/// 5, table, digest             references of one table, also to a content that is not here
/// </code>
/// </summary>
internal static class BlobKeys
{
    public const byte FirstLoose = 2;
    private const byte Content = 1, Loose = FirstLoose, Known = 3, Released = 4, OfTable = 5;
    private const int OffsetBytes = 8;

    public static byte[] ContentPrefix(Guid id) => new ByteBuilder(32).Byte(Content).Guid(id).Written.ToArray();

    public static void RemoveContent(IStoreBatch batch, Guid id) => batch.DeleteRange(Family.Blobs, ContentPrefix(id), StoreKeys.After(ContentPrefix(id)));

    public static byte[] Piece(Guid id, long offset)
    {
        var key = new ByteBuilder(32).Byte(Content).Guid(id);
        BinaryPrimitives.WriteInt64BigEndian(key.GetSpan(OffsetBytes), offset);
        key.Advance(OffsetBytes);
        return key.Written.ToArray();
    }

    public static long OffsetOfPiece(ReadOnlySpan<byte> key) => BinaryPrimitives.ReadInt64BigEndian(key[^OffsetBytes..]);

    public static byte[] LooseKey(Guid id) => new ByteBuilder(32).Byte(Loose).Guid(id).Written.ToArray();

    public static Guid IdOfLoose(ReadOnlySpan<byte> key) => new ByteParser(key[1..]).Guid();

    public static byte[] KnownKey(string digest) => new ByteBuilder(40).Byte(Known).Bytes(Convert.FromHexString(digest)).Written.ToArray();

    public static byte[] KnownPrefix => [Known];

    public static string DigestOfKnown(ReadOnlySpan<byte> key) => Convert.ToHexStringLower(key[1..]);

    public static byte[] ReleasedKey(double position, string digest) => new ByteBuilder(48).Byte(Released).Double(position).Bytes(Convert.FromHexString(digest)).Written.ToArray();

    public static byte[] ReleasedPrefix => [Released];

    public static (double Position, string Digest) ReadReleased(ReadOnlySpan<byte> key) =>
        (BinaryPrimitives.ReadDoubleBigEndian(key[1..]), Convert.ToHexStringLower(key[9..]));

    public static byte[] TablePrefix(int table) => new ByteBuilder(8).Byte(OfTable).UInt32((uint)table).Written.ToArray();

    public static byte[] TableKey(int table, string digest) => new ByteBuilder(40).Bytes(TablePrefix(table)).Bytes(Convert.FromHexString(digest)).Written.ToArray();

    public static int TableOf(ReadOnlySpan<byte> key) => BinaryPrimitives.ReadInt32BigEndian(key[1..]);

    public static string DigestOfTable(ReadOnlySpan<byte> key) => Convert.ToHexStringLower(key[5..]);
}
