using System.Collections.Immutable;
using System.Runtime.InteropServices;
using Harper.Core.Identity;
using Harper.Core.Records;
using Harper.Core.Transactions;

namespace Harper.Core.TransactionLog;

/// <summary>One entry of the transaction log: a transaction as it was committed here.</summary>
/// <param name="Position">Its place in this log. Positions increase strictly, and none is below the transaction's version (rule 11).</param>
/// <param name="Previous">Version of the same origin's transaction before this one; 0 when it is the first (rule 17). NaN when the sender promises no
/// completeness, as with an original's relay. Then nothing follows for <c>through</c>, and duplicates are found by the stamps of the rows.</param>
/// <param name="Changes">A change that had no effect here is a stub: kind and key without a value (rule 9).</param>
public sealed record LoggedTransaction(
    double Position, Stamp Stamp, double Previous, string? User, ImmutableArray<LoggedChange> Changes)
{
    /// <summary>Encoded size in the log.</summary>
    public int Bytes { get; init; }

    /// <summary>In the feed of a routed table: for each change its row, as the holders had it afterwards. Null: it was not looked up.</summary>
    internal IReadOnlyList<Row?>? Found { get; init; }

    /// <summary>Unless default, this is no transaction but rows of filtered tables on their way to a peer: a stamp for each change (rule 49).</summary>
    internal ImmutableArray<Stamp> RowStamps { get; init; }
}

/// <summary>
/// One change in the log. A stub says that the change arrived and lost against a newer one. It is relayed as a stub, so that no gap appears in the changes of
/// its origin.
/// </summary>
/// <param name="Held">Any value but none and <see cref="HeldKind.WithBlobs"/>: the change was set aside and had no effect here.</param>
public readonly record struct LoggedChange(Change Change, bool IsStub, HeldKind Held = HeldKind.None)
{
    /// <summary>Nothing, the recipients alone, or a <see cref="Rarity"/>. They share one field to save memory, because many changes are held at once.</summary>
    private readonly object? _rest = Held != HeldKind.None ? Rarity.None with { IsStub = IsStub, Held = Held } : IsStub ? Rarity.Stub : null;

    public bool IsStub
    {
        get => _rest is Rarity { IsStub: true };
        init => _rest = value == IsStub ? _rest : Packed(Rare() with { IsStub = value });
    }

    public HeldKind Held
    {
        get => _rest is Rarity rarity ? rarity.Held : HeldKind.None;
        init => _rest = value == Held ? _rest : Packed(Rare() with { Held = value });
    }

    /// <summary>
    /// The stub has kept its value and goes to our nodes as a whole change. They may not show the newer change yet (rule 9), and one of them may have won a
    /// conflict against it (rule 38).
    /// </summary>
    internal bool IsPassedOn
    {
        get => _rest is Rarity { IsPassedOn: true };
        init => _rest = value == IsPassedOn ? _rest : Packed(Rare() with { IsPassedOn = value });
    }

    /// <summary>The holders of the row in a routed table, as the writer saw them; default: not noted.</summary>
    internal ImmutableArray<NodeName> Recipients
    {
        get => _rest is Rarity rarity ? rarity.Recipients : ImmutableCollectionsMarshal.AsImmutableArray((NodeName[]?)_rest);
        init => _rest = _rest is not Rarity rarity ? ImmutableCollectionsMarshal.AsArray(value)
            : value == rarity.Recipients ? rarity : rarity with { Recipients = value };
    }

    /// <summary>The key does not tell the recipients, so the log stores them.</summary>
    internal bool StoresRecipients
    {
        get => _rest is Rarity { StoresRecipients: true };
        init => _rest = value == StoresRecipients ? _rest : Packed(Rare() with { StoresRecipients = value });
    }

    /// <summary>Null unless this node sends rows of the table by a filter.</summary>
    internal Edges.RowNote? Note
    {
        get => (_rest as Rarity)?.Note;
        init => _rest = ReferenceEquals(value, Note) ? _rest : Packed(Rare() with { Note = value });
    }

    /// <summary>Null unless the table is published. They stay in this node's log (ADR 70).</summary>
    internal RowImages? Images
    {
        get => (_rest as Rarity)?.Images;
        init => _rest = ReferenceEquals(value, Images) ? _rest : Packed(Rare() with { Images = value });
    }

    /// <summary>The change was applied to a row of this node.</summary>
    public bool IsApplied => IsTaken && Change.Kind != ChangeKind.Message;

    /// <summary>It is a message that subscribers of this node get.</summary>
    internal bool IsMessage => IsTaken && Change.Kind == ChangeKind.Message;

    /// <summary>It is the message that holds the properties of a retained publish, and belongs to the write of that record.</summary>
    internal bool IsNote => IsMessage && Messages.Message.Of(Change.Value).IsNote;

    /// <summary>It is a message of its own, and no note.</summary>
    internal bool IsPublished => IsMessage && !IsNote;

    /// <summary>It is an applied change or its note. A reader of the record learns both.</summary>
    internal bool IsOfRecord => IsApplied || IsNote;

    /// <summary>It is an applied change or a message.</summary>
    internal bool IsTaken => !IsStub && Held is HeldKind.None or HeldKind.WithBlobs;

    /// <summary>Each state has one form, so that equal changes are equal.</summary>
    /// <summary>A newer row has superseded this change, but Raft has committed it, so a rebuilt log must keep it (rule 9).</summary>
    internal bool IsSupersededCommitOf(Stamp stamp) => IsPassedOn && Agreement.AgreedOrigin.Is(stamp.Origin);

    private static object? Packed(Rarity rarity) =>
        rarity is { IsStub: false, Held: HeldKind.None, IsPassedOn: false, StoresRecipients: false, Note: null, Images: null }
        ? ImmutableCollectionsMarshal.AsArray(rarity.Recipients)
        : rarity;

    private Rarity Rare() => _rest as Rarity ?? (_rest is null ? Rarity.None : Rarity.None with { Recipients = Recipients });

    private sealed record Rarity(bool IsStub, HeldKind Held, bool IsPassedOn, ImmutableArray<NodeName> Recipients, bool StoresRecipients, Edges.RowNote? Note)
    {
        public static readonly Rarity None = new(false, HeldKind.None, false, default, false, null), Stub = None with { IsStub = true };

        public RowImages? Images { get; init; }
    }
}

/// <summary>A stretch of the log.</summary>
/// <param name="Transactions">In position order.</param>
/// <param name="ReadThrough">Position up to which the log was read; the next read starts after it.</param>
public sealed record LogStretch(ImmutableArray<LoggedTransaction> Transactions, double ReadThrough)
{
    public static readonly LogStretch Empty = new([], 0);
}
