using Harper.Core.Storage.Layout;

namespace Harper.Core.Storage;

internal static class CursorBounds
{
    /// <summary>Bounds the cursor to the keys with a prefix, and moves it to the first of them.</summary>
    public static void SeekPrefix(this IStoreCursor cursor, ReadOnlySpan<byte> prefix)
    {
        cursor.SetPrefix(prefix);
        cursor.Seek(prefix);
    }

    /// <summary>Bounds the cursor to the keys with a prefix.</summary>
    public static void SetPrefix(this IStoreCursor cursor, ReadOnlySpan<byte> prefix) =>
        cursor.SetBounds(prefix.ToArray(), StoreKeys.After(prefix.TrimEnd(byte.MaxValue)));
}
