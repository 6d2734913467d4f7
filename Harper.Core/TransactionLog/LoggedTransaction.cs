using System.Collections.Immutable;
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
    /// <summary>
    /// The stub has kept its value and goes to our nodes as a whole change, because one of them may have won a conflict against it (rule 38).
    /// </summary>
    internal bool IsPassedOn { get; init; }

    /// <summary>The holders of the row in a routed table, as the writer saw them; default: not noted.</summary>
    internal ImmutableArray<NodeName> Recipients { get; init; }

    /// <summary>The key does not tell the recipients, so the log stores them.</summary>
    internal bool StoresRecipients { get; init; }

    /// <summary>Null unless this node sends rows of the table by a filter.</summary>
    internal Edges.RowNote? Note { get; init; }

    /// <summary>The change was applied to a row of this node.</summary>
    public bool IsApplied => IsTaken && Change.Kind != ChangeKind.Message;

    /// <summary>It is a message that subscribers of this node get.</summary>
    internal bool IsMessage => IsTaken && Change.Kind == ChangeKind.Message;

    /// <summary>It is an applied change or a message.</summary>
    internal bool IsTaken => !IsStub && Held is HeldKind.None or HeldKind.WithBlobs;
}

/// <summary>A stretch of the log.</summary>
/// <param name="Transactions">In position order.</param>
/// <param name="ReadThrough">Position up to which the log was read; the next read starts after it.</param>
public sealed record LogStretch(ImmutableArray<LoggedTransaction> Transactions, double ReadThrough)
{
    public static readonly LogStretch Empty = new([], 0);
}
