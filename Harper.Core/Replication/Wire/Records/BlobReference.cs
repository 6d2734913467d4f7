using System.Text;
using Harper.Core.Values;

namespace Harper.Core.Wire.Records;

/// <summary>
/// Reads what a record holds for a blob: <c>[properties, bytes]</c> when the blob is small, <c>[properties, storage, file]</c> when its content comes in
/// separate messages (146).
/// </summary>
internal static class BlobReference
{
    /// <summary>No sender uses longer names for its files.</summary>
    public const int MaxFileBytes = 256;

    /// <summary>Returns the sender's id of the file; null when the record holds the content itself, or no valid reference.</summary>
    public static string? FileOf(ReadOnlySpan<byte> content)
    {
        try
        {
            var reader = new ValueReader(content);
            if (reader.Kind != ValueKind.Array || reader.ReadArray() != 3) return null;
            reader.Skip();
            reader.Skip();
            return reader.Kind == ValueKind.Text && reader.ReadText() is { IsEmpty: false, Length: <= MaxFileBytes } file ? Encoding.UTF8.GetString(file) : null;
        }
        catch (ValueFormatException)
        {
            return null;
        }
    }
}
