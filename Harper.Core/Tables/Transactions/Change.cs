using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Records;
using Harper.Core.Values;

namespace Harper.Core.Transactions;

/// <summary>What a change does to its row. The numbers are those of the wire's action bits 0..3.</summary>
public enum ChangeKind : byte
{
    /// <summary>The record as given replaces the row.</summary>
    Put = 1,

    /// <summary>The row is deleted; a tombstone with the change's stamp stays.</summary>
    Delete = 2,

    /// <summary>A published message. It is logged and replicated, and changes no row (rule 35).</summary>
    Message = 3,

    /// <summary>Only the given attributes are set; <c>{"__op__": "add", "value": n}</c> increments one.</summary>
    Patch = 5,
}

/// <summary>The operation that a client called, carried along for the audit log (wire: originating operation).</summary>
public enum OriginatingOperation : byte { None = 0, Insert = 1, Update = 2, Upsert = 3 }

/// <summary>One change to one row. The origin decides its kind, and no node converts it on the way (rule 3).</summary>
/// <param name="Value">The whole record of a put, the changed attributes of a patch, empty for a delete.</param>
/// <param name="ExpiresAt">Milliseconds since 1970. Null: never, if its writer has fixed that; else each node decides by its table (rule 10).</param>
public readonly record struct Change(
    TableName Table, RecordKey Key, ChangeKind Kind, EncodedRecord Value, double? ExpiresAt = null,
    OriginatingOperation Operation = OriginatingOperation.None)
{
    private readonly OptionalTime _expiresAt = new(ExpiresAt);

    public double? ExpiresAt
    {
        get => _expiresAt.Value;
        init => _expiresAt = new OptionalTime(value);
    }

    /// <summary>False: the change comes from an original or an older node, or its writer has not resolved it yet.</summary>
    internal bool IsExpiryFixed { get; private init; }

    internal ExpirySource ExpirySource { get; private init; }

    internal Change Expiring(double? at, ExpirySource source) => this with { ExpiresAt = at, ExpirySource = source, IsExpiryFixed = true };
}
