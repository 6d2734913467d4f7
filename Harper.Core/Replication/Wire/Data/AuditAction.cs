namespace Harper.Core.Wire.Data;

/// <summary>Bits of an audit record's action. The lowest four are its type.</summary>
public static class AuditAction
{
    public const uint TypeMask = 0x0F;

    /// <summary>The bits that belong into messages. Higher bits are a storage marker that originals leave in the records of their copies.</summary>
    public const uint WireMask = 0xFFFF;

    public const uint FullValue = 0x10;
    public const uint PartialValue = 0x20;

    /// <summary>Ours, within batches only: the writer has fixed the time of expiry, or that there is none (rule 10).</summary>
    internal const uint FixedExpiry = 0x40;

    /// <summary>Ours, within batches only: the two bits above <see cref="WireMask"/> say where that time comes from.</summary>
    internal const int ExpirySourceShift = 16;

    /// <summary>Ours, within batches only: a newer change had already won over this one at the sender, so the record has no value (rule 9).</summary>
    public const uint Stub = 0x80;

    public const uint StructuresChanged = 0x0100;
    public const uint Residency = 0x0200;
    public const uint PreviousResidency = 0x0400;
    public const uint Operation = 0x0800;
    public const uint ExpiresAt = 0x1000;
    public const uint Blobs = 0x2000;
    public const uint AuditReferences = 0x4000;
    public const uint LocalOnly = 0x8000;
}

/// <summary>The type of an audit record: the lowest four bits of its action.</summary>
public enum AuditType : byte
{
    Put = 1,
    Delete = 2,
    Message = 3,
    Invalidate = 4,
    Patch = 5,
    Relocate = 6,
    Structures = 7,
    Reload = 8,
    SequenceUpdate = 11,
}
