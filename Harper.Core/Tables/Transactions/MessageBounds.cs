using Harper.Core.Keys;
using Harper.Core.Values;

namespace Harper.Core.Wire.Data;

/// <summary>
/// Estimates the longest message that a transaction can become. Originals take no messages in parts, and none above their replication.maxPayload (rule 27).
/// </summary>
public static class MessageBounds
{
    /// <summary>The 100,000,000 bytes of replication.maxPayload, less room for the beginning and the end of a message.</summary>
    public const long MaxMessageBytes = 96_000_000;

    /// <summary>Length, action, ids, times and user of a record, and the head of a shape.</summary>
    private const int RecordBytes = 64;

    /// <summary>
    /// The most bytes that a change takes in a message. Includes the attribute names, which are written out once a connection knows 32 shapes.
    /// </summary>
    public static long AtMost(in RecordKey key, in EncodedRecord value) => RecordBytes + key.Length + value.Shape.NameBytes + value.Values.Length;
}
