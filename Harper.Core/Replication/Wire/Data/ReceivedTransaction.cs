using System.Collections.Immutable;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Records;
using Harper.Core.Transactions;

namespace Harper.Core.Wire.Data;

/// <summary>What kind of change a message brought, and so how it is treated.</summary>
public enum ReceivedKind : byte
{
    /// <summary>Put, patch or delete: <see cref="ReceivedChange.Change"/> can be applied.</summary>
    Change,

    /// <summary>A newer change had already won over it at the sender, so it comes without a value. It only shows that no change is missing (rule 9).</summary>
    Stub,

    /// <summary>A published message. It belongs into the log and changes no row.</summary>
    Message,

    /// <summary>
    /// A cache entry that became invalid (or, for <see cref="ReceivedKind.Relocate"/>, a row that lives on another node). Only the indexed attributes are known.
    /// </summary>
    Invalidate,

    Relocate,

    /// <summary>A value that refers to blobs, whose content comes in separate messages (146).</summary>
    Blobs,

    /// <summary>The value cannot be read, so the change goes to quarantine (rule 24). <see cref="ReceivedChange.Raw"/> has its bytes.</summary>
    Undecodable,

    /// <summary>A change that should not have left its node, or one of a type that this version does not know. It is dropped and counted.</summary>
    Ignored,
}

/// <summary>One change of a received transaction, with names in place of the sender's ids.</summary>
/// <param name="Stamp">The stamp of this change. In a copy each row has its own.</param>
/// <param name="Raw">Value bytes as received.</param>
/// <param name="Problem">Why it is undecodable, for the quarantine.</param>
public readonly record struct ReceivedChange(
    ReceivedKind Kind, Change Change, Stamp Stamp, ReadOnlyMemory<byte> Raw = default, string? Problem = null)
{
    /// <summary>Members that few changes have. They lie in an object of their own to save memory, because many changes are held at once.</summary>
    private readonly Rarity? _rarity = Raw.IsEmpty && Problem is null ? null : new Rarity(Raw, Problem, null, null);

    public ReadOnlyMemory<byte> Raw
    {
        get => _rarity?.Raw ?? default;
        init => _rarity = value.IsEmpty && _rarity is null ? null : Rare() with { Raw = value };
    }

    public string? Problem
    {
        get => _rarity?.Problem;
        init => _rarity = value is null && _rarity is null ? null : Rare() with { Problem = value };
    }

    /// <summary>Where the row lives, when the sender shards; a node without sharding may ignore it.</summary>
    public uint? ResidencyId
    {
        get => _rarity?.ResidencyId;
        init => _rarity = value is null && _rarity is null ? null : Rare() with { ResidencyId = value };
    }

    /// <summary>The sender's ids of blobs whose content comes in separate messages (146); null when there are none.</summary>
    public IReadOnlyList<string>? BlobFiles
    {
        get => _rarity?.BlobFiles;
        init => _rarity = value is null && _rarity is null ? null : Rare() with { BlobFiles = value };
    }

    private Rarity Rare() => _rarity ?? Rarity.None;

    private sealed record Rarity(ReadOnlyMemory<byte> Raw, string? Problem, uint? ResidencyId, IReadOnlyList<string>? BlobFiles)
    {
        public static readonly Rarity None = new(default, null, null, null);
    }
}

/// <summary>A transaction that a peer sent, with all numbers turned into names.</summary>
/// <param name="Previous">Version of the origin's transaction before this one; null from originals (rule 17).</param>
/// <param name="Position">The position in the sender's log after this transaction. Originals often leave it out; our nodes always state it.</param>
/// <param name="IsCopy">Ours: rows of a copy, each with its own stamp, none of which is logged.</param>
public sealed record ReceivedTransaction(
    Stamp Stamp, string? User, double? Previous, double? Position, bool IsCopy, ImmutableArray<ReceivedChange> Changes)
{
    /// <summary>True when this is only a part of the transaction, because there is no memory for all its changes at once. The others follow.</summary>
    public bool IsPiece { get; init; }

    /// <summary>Ours: a transaction that the sender had set aside, which comes with a copy. The other members are empty then.</summary>
    public HeldTransaction? Held { get; init; }

    /// <summary>Ours: a piece of a blob's content, which names the transaction that refers to the blob. The other members are empty then.</summary>
    public BlobPiece? Blob { get; init; }

    /// <summary>Ours: a part of a snapshot. The other members are empty then.</summary>
    internal Snapshots.SnapshotMessage? Snapshot { get; init; }

    /// <summary>Ours: the changes are rows of filtered tables, each with its own stamp.</summary>
    internal bool IsFiltered { get; init; }

    /// <summary>The keys for which such rows stand in a copy; null in a stream.</summary>
    internal Edges.RowRange? Range { get; init; }
}
