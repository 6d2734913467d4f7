using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Records;
using Harper.Core.Residency;
using Harper.Core.Transactions;
using Harper.Core.Values;
using Harper.Core.Wire.Data;
using Harper.Core.Wire.Records;

namespace Harper.Core.Wire.Dictionaries;

/// <summary>
/// Turns the audit records of one message into changes, with names in place of the sender's ids. The changes have their own copy of the bytes.
/// </summary>
internal readonly struct ChangeDecoder(IncomingDictionary dictionary, int messageBytes, bool fromOriginal = false)
{
    /// <summary>
    /// The key of a longer value gets an array of its own, which costs little beside the value. In the array that keys share, it would keep all of that array
    /// in memory for as long as the change is held.
    /// </summary>
    private const int LongValueBytes = 16 * 1024;

    private readonly RecordBuffer _buffer = new(Math.Clamp(messageBytes, 64, 64 * 1024), messageBytes);

    public ReceivedChange Decode(in AuditRecord record) =>
        record.Type is AuditType.Invalidate or AuditType.Relocate ? Invalidation(record, AsSent(record)) : AsSent(record);

    /// <summary>
    /// An original invalidates a record that lies on other nodes, which it names, or an entry of a cache. What is not known to be one of the two stays an
    /// invalidation, and is set aside.
    /// </summary>
    private ReceivedChange Invalidation(in AuditRecord record, ReceivedChange sent)
    {
        // Users, roles and nodes are read without asking other nodes.
        if (sent.Kind is ReceivedKind.Stub or ReceivedKind.Ignored or ReceivedKind.Undecodable || sent.Change.Table.Value.StartsWith("hdb_", StringComparison.Ordinal)) return sent;
        if (!fromOriginal) return Referral.Is(sent.Change.Value) ? As(ChangeKind.Put, sent.Change.Value) : sent;

        // A move changes no value, and a reader finds the new holders by asking.
        if (record.Type == AuditType.Relocate) return sent with { Kind = ReceivedKind.Stub };
        if (record.ResidencyId is null or 0) return As(ChangeKind.Delete, EncodedRecord.Empty);
        if (dictionary.Holders(record.ResidencyId) is not { } holders) return sent;

        // No content of a blob follows an invalidation.
        var indexed = sent.Kind == ReceivedKind.Blobs ? EncodedRecord.Empty : sent.Change.Value;
        return As(ChangeKind.Put, Referral.To(holders, indexed, dictionary.Table(record.TableId).Structures.Shapes));

        ReceivedChange As(ChangeKind kind, EncodedRecord value) => new(ReceivedKind.Change, sent.Change with { Kind = kind, Value = value }, sent.Stamp);
    }

    private ReceivedChange AsSent(in AuditRecord record)
    {
        var table = dictionary.Table(record.TableId);
        var stamp = new Stamp(record.Version, dictionary.Origin(record.OriginId));
        var key = record.Value.Length > LongValueBytes ? new RecordKey(record.Key.ToArray()) : Copy(record.Key.Span);
        var change = new Change(table.Name, key, Kind(record), EncodedRecord.Empty, record.ExpiresAt, record.Operation);
        if (!fromOriginal && (record.Action & AuditAction.FixedExpiry) != 0) change = change.Expiring(ExpiryRule.Bounded(record.ExpiresAt), record.ExpirySource);
        var received = new ReceivedChange(Classify(record), change, stamp) { ResidencyId = record.ResidencyId };
        if (!KeyCodec.IsWellFormed(key.Span)) return Undecodable(received, record, "the key is no key");
        if (received.Kind is ReceivedKind.Stub or ReceivedKind.Ignored || (!record.HasValue && received.Kind != ReceivedKind.Message)) return received;
        try
        {
            var isOfOriginal = fromOriginal && received.Kind == ReceivedKind.Message;
            var decoded = isOfOriginal
                ? WireRecordDecoder.DecodeMessage(record.HasValue ? record.Value.Span : [Token.Null], table.Structures, _buffer)
                : WireRecordDecoder.Decode(record.Value.Span, table.Structures, _buffer);
            received = received with { Change = isOfOriginal ? new Change(table.Name, key, change.Kind, decoded.Record) : change with { Value = decoded.Record } };
            return decoded.ContainsBlob || record.HasBlobs
                ? received with { Kind = ReceivedKind.Blobs, Raw = record.Value.ToArray(), BlobFiles = decoded.BlobFiles }
                : received;
        }
        catch (ValueFormatException fault)
        {
            return Undecodable(received, record, fault.Message);
        }
    }

    private static ReceivedChange Undecodable(in ReceivedChange received, in AuditRecord record, string problem) =>
        received with { Kind = ReceivedKind.Undecodable, Raw = record.Value.ToArray(), Problem = problem };

    private static ReceivedKind Classify(in AuditRecord record) => record switch
    {
        { IsLocalOnly: true } => ReceivedKind.Ignored,
        { IsStub: true } => ReceivedKind.Stub,
        { Type: AuditType.Put or AuditType.Delete or AuditType.Patch } => ReceivedKind.Change,
        { Type: AuditType.Message } => ReceivedKind.Message,
        { Type: AuditType.Invalidate } => ReceivedKind.Invalidate,
        { Type: AuditType.Relocate } => ReceivedKind.Relocate,
        _ => ReceivedKind.Ignored,
    };

    private static ChangeKind Kind(in AuditRecord record) =>
        record.IsTombstone ? ChangeKind.Delete
        : record.Type is AuditType.Patch or AuditType.Invalidate ? ChangeKind.Patch
        : record.Type == AuditType.Message ? ChangeKind.Message
        : ChangeKind.Put;

    /// <summary>Copies the key, so that a key that is kept does not keep its whole message in memory.</summary>
    private RecordKey Copy(ReadOnlySpan<byte> key)
    {
        _buffer.BeginRecord();
        key.CopyTo(_buffer.GetSpan(key.Length));
        _buffer.Advance(key.Length);
        return new RecordKey(_buffer.EndRecord());
    }
}
