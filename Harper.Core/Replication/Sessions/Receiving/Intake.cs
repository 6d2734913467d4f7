using System.Collections.Immutable;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Schema;
using Harper.Core.TransactionLog;
using Harper.Core.Transactions;
using Harper.Core.Values;
using Harper.Core.Wire.Data;

namespace Harper.Core.Sessions;

/// <summary>
/// A received transaction as this node takes it. Changes that must not come in are left out, or the whole transaction is set aside (rules 9, 24; D33).
/// </summary>
/// <param name="Dropped">How many records belong to tables that stay local.</param>
/// <param name="Problem">Why the transaction cannot be applied; null when it can.</param>
public readonly record struct Intake(Transaction Transaction, int Dropped, string? Problem)
{
    /// <summary>Some values refer to blobs, whose content comes separately.</summary>
    public bool HasBlobs { get; init; }

    internal bool HasMessages { get; init; }

    /// <inheritdoc cref="CommitRequest.Remote.Stubs"/>
    internal ImmutableArray<Change> Stubs { get; init; } = [];

    public static Intake Of(ReceivingContext context, DatabaseCatalog catalog, ReceivedTransaction received)
    {
        var dropped = 0;
        string? problem = null;
        var (plain, hasBlobs, hasMessages) = (true, false, false);
        List<Change>? stubs = null;
        foreach (ref readonly var change in received.Changes.AsSpan())
        {
            if (!Passes(context, catalog, change.Change))
            {
                if (LocalTables.IsLocal(context.Database, change.Change.Table)) dropped++;
                plain = false;
            }
            else if (change.Kind is ReceivedKind.Blobs or ReceivedKind.Message)
                (hasBlobs, hasMessages) = (hasBlobs || change.Kind == ReceivedKind.Blobs, hasMessages || change.Change.Kind == ChangeKind.Message);
            else if (change.Kind != ReceivedKind.Change)
            {
                plain = false;
                problem ??= ProblemOf(change);
                if (change.Kind == ReceivedKind.Stub) (stubs ??= []).Add(change.Change);
            }
        }

        var changes = ImmutableArray.CreateBuilder<Change>(received.Changes.Length);
        foreach (ref readonly var change in received.Changes.AsSpan())
            if (plain || (change.Kind is ReceivedKind.Change or ReceivedKind.Blobs or ReceivedKind.Message && Passes(context, catalog, change.Change)))
                changes.Add(change.Change);
        return new Intake(new Transaction(received.Stamp, received.User, changes.DrainToImmutable()), dropped, problem)
        {
            HasBlobs = hasBlobs, HasMessages = hasMessages, Stubs = stubs is null ? [] : [.. stubs],
        };
    }

    /// <summary>Sets the whole transaction aside, with everything that could be read of it. Values that cannot be decoded are kept as raw bytes.</summary>
    /// <param name="isCopied">The transaction is a row of a copy.</param>
    public static CommitRequest.Quarantine SetAside(ReceivingContext context, ReceivedTransaction received, double? issuerPosition, bool isOurs, bool isCopied = false)
    {
        var kinds = ImmutableArray.CreateBuilder<HeldKind>(received.Changes.Length);
        var canBeTold = true;
        var changes = ImmutableArray.CreateBuilder<Change>(received.Changes.Length);
        string? problem = null;
        foreach (ref readonly var change in received.Changes.AsSpan())
        {
            if (LocalTables.IsLocal(context.Database, change.Change.Table)) continue;
            problem ??= ProblemOf(change);
            canBeTold &= change.Kind != ReceivedKind.Undecodable;
            kinds.Add(KindOf(change.Kind));
            changes.Add(change.Kind is ReceivedKind.Undecodable ? change.Change with { Value = new EncodedRecord(Shape.Empty, change.Raw.ToArray()) } : change.Change);
        }

        var transaction = new Transaction(received.Stamp, received.User, changes.DrainToImmutable());
        return new CommitRequest.Quarantine(transaction, context.Peer, problem ?? "it could not be applied", issuerPosition, null)
        {
            Previous = received.Previous, FromOriginal = !isOurs, Copied = isCopied, Kinds = canBeTold ? kinds.DrainToImmutable() : default,
        };
    }

    private static HeldKind KindOf(ReceivedKind kind) => kind switch
    {
        ReceivedKind.Change or ReceivedKind.Message => HeldKind.Plain,
        ReceivedKind.Blobs => HeldKind.Blobs,
        ReceivedKind.Invalidate => HeldKind.Invalidate,
        ReceivedKind.Relocate => HeldKind.Relocate,
        _ => HeldKind.None,
    };

    public static bool Passes(ReceivingContext context, DatabaseCatalog catalog, TableName table) =>
        !LocalTables.IsLocal(context.Database, table) && LocalTables.MayPass(catalog, table, context.Filter)
        && !(HiddenTables.Has(table) && context.IsFromEdge);

    /// <summary>A table that may not come in brings no declaration, and none of a sequence. They would replace what this node has under those names.</summary>
    internal static bool Passes(ReceivingContext context, DatabaseCatalog catalog, in Change change)
    {
        if (!Passes(context, catalog, change.Table)) return false;
        if (change.Table != HiddenTables.Schema) return true;
        var owner = (catalog.Schema.Declared.GetValueOrDefault(SchemaRow.KeyOf(change.Key)) as SequenceDeclaration)?.Owner;
        return context.Filter.Allows(owner is null ? SchemaRow.SubjectOf(change.Table, change.Key) : new TableName(owner.Table));
    }

    private static string? ProblemOf(in ReceivedChange change) => change.Kind switch
    {
        ReceivedKind.Undecodable => change.Problem ?? "its value cannot be read",
        ReceivedKind.Invalidate => "the row lives elsewhere: only its indexed attributes were sent",
        ReceivedKind.Relocate => "the row was moved to other nodes",
        _ => null,
    };
}
