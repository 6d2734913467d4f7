using Harper.Core.Records;
using Harper.Core.Transactions;

namespace Harper.Core.Wire.Data;

/// <summary>
/// One change as it stands in a received message, with the sender's own ids. It points into the bytes of the message, so it is valid only as long as the
/// message is.
/// </summary>
public readonly struct AuditRecord
{
    /// <summary>Action bits with everything above 0xFFFF masked off: 4.7 leaks a storage marker into the records of its copies.</summary>
    public uint Action { get; init; }

    public AuditType Type => (AuditType)(Action & AuditAction.TypeMask);

    /// <summary>The sender's short id of the origin.</summary>
    public int OriginId { get; init; }

    /// <summary>The sender's id of the table.</summary>
    public int TableId { get; init; }

    /// <summary>The row's key, in ordered-binary form.</summary>
    public ReadOnlyMemory<byte> Key { get; init; }

    public double Version { get; init; }

    public double? ExpiresAt { get; init; }

    /// <summary>Has a meaning only in batches.</summary>
    internal ExpirySource ExpirySource { get; init; }

    public uint? ResidencyId { get; init; }

    public uint? PreviousResidencyId { get; init; }

    public OriginatingOperation Operation { get; init; }

    /// <summary>Ordered-binary string; empty: no user.</summary>
    public ReadOnlyMemory<byte> User { get; init; }

    /// <summary>The rest of the entry. It is a value only when the action says so; see <see cref="HasValue"/>.</summary>
    public ReadOnlyMemory<byte> Value { get; init; }

    /// <summary>False for a delete, whatever byte follows it, and for a put of nil, which stands for a deleted row in copies.</summary>
    public bool HasValue =>
        (Action & (AuditAction.FullValue | AuditAction.PartialValue)) != 0 && !Value.IsEmpty && !(Value.Length == 1 && Value.Span[0] == 0xC0);

    /// <summary>A delete, or a put of nil: the row ends with this version.</summary>
    public bool IsTombstone => Type == AuditType.Delete || (Type == AuditType.Put && !HasValue && !IsStub);

    public bool HasBlobs => (Action & AuditAction.Blobs) != 0;

    public bool IsStub => (Action & AuditAction.Stub) != 0;

    /// <summary>True when v5 marked the change as one that must not leave its node. If one arrives nevertheless, it is dropped.</summary>
    public bool IsLocalOnly => (Action & AuditAction.LocalOnly) != 0;
}
