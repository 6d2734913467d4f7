using System.Collections.Immutable;
using Harper.Core.Commit;
using Harper.Core.Operations;
using Harper.Core.Schema;
using Harper.Core.Transactions;

namespace Harper.Core.Agreement;

/// <summary>
/// Says who judges which writes of a transaction that names an agreed table. It writes one kind of table. What it has only read of the other kind is judged
/// first, where that kind is judged.
/// </summary>
/// <param name="Here">What this node judges; null: nothing.</param>
/// <param name="ByCluster">What the cluster judges.</param>
/// <param name="WritesHere">The transaction writes ordinary tables, so <paramref name="ByCluster"/> has only checks.</param>
internal sealed record WriteSplit(CommitRequest.Local? Here, CommitRequest.Local ByCluster, bool WritesHere)
{
    /// <summary>Null: the transaction needs no agreement. Messages change no record, so they never do.</summary>
    /// <exception cref="OperationError">400: the transaction cannot be decided as one.</exception>
    public static WriteSplit? Of(DatabaseCatalog catalog, CommitRequest.Local request)
    {
        if (request.Writes is [var leading, ..] && HiddenTables.Has(leading.Table) && !IsLocalNotification(catalog, leading))
        {
            return OfDeclared(catalog, request);
        }

        LocalWrite? agreed = null, ordinary = null;
        var needsHere = false;
        foreach (ref readonly var write in request.Writes.AsSpan())
        {
            if (write.Mode == WriteMode.Publish) continue;
            var isAgreed = IsAgreed(catalog, write);
            if (!isAgreed && write.Mode != WriteMode.Check) ordinary = write;
            else if (isAgreed && agreed?.Mode is null or WriteMode.Check) agreed = write;
            needsHere |= !isAgreed || write.KeyOrigin != KeyOrigin.Given;
        }

        if (agreed is not { } first) return null;
        if (ordinary is { } other && first.Mode != WriteMode.Check)
            throw OperationError.Bad(Exclusions.WordsOf(TableFeature.MixedTransaction, first.Table.Value, other.Table.Value));

        if (first.Mode == WriteMode.Check && (ordinary is not null || request.Writes.Any(write => write.Mode == WriteMode.Publish)))
            return new WriteSplit(request, Checks(request, write => write.Mode == WriteMode.Check && IsAgreed(catalog, write)), WritesHere: true);
        if (request.Holders is { IsEverywhere: false })
            throw OperationError.Bad(catalog.Tables[first.Table].Refuses(TableFeature.WishedReplicas)!);
        if (!needsHere) return new WriteSplit(null, request, WritesHere: false);

        // A check of a generated key makes this node remember that it gave the key.
        var here = Checks(request, write => write.Mode != WriteMode.Publish && (!IsAgreed(catalog, write) || write.KeyOrigin != KeyOrigin.Given));

        // A check without a condition keeps the place of each one that was judged here, because answers go by places.
        var blank = new LocalWrite(first.Table, first.Key, WriteMode.Check, Values.EncodedRecord.Empty);
        var rest = ImmutableArray.CreateRange(
            request.Writes, (write, filler) => write.Mode == WriteMode.Check && !IsAgreed(catalog, write) ? filler : write, blank);
        here = here with { Lent = request.Lent, Loans = request.Loans };
        return new WriteSplit(here, request with { Writes = rest, Loans = default }, WritesHere: false);
    }

    /// <summary>Whether a write is the NOTIFY of a database in which those need no leader.</summary>
    public static bool IsLocalNotification(DatabaseCatalog catalog, in LocalWrite write) =>
        write.Mode == WriteMode.Publish && write.Table == HiddenTables.Sequences && catalog.Schema.IsActiveActive;

    /// <summary>The cluster judges all of it, and its tables count as it declares them.</summary>
    private static WriteSplit OfDeclared(DatabaseCatalog catalog, CommitRequest.Local request)
    {
        var declared = SchemaRow.Leading(request.Writes).Select(row => row.Declaration).OfType<TableDeclaration>().ToLookup(table => table.Name);
        foreach (var name in Proposal.TablesOf(request).Where(name => !HiddenTables.Has(name)))
        {
            if (declared[name.Value].FirstOrDefault()?.Placement.HasConstraints ?? catalog.Find(name)?.HasLocks ?? true) continue;
            throw OperationError.Bad(Exclusions.WordsOf(TableFeature.DeclaringWithRows, name.Value));
        }

        return new WriteSplit(null, request, WritesHere: false);
    }

    private static bool IsAgreed(DatabaseCatalog catalog, in LocalWrite write) => catalog.FindStored(write.Table) is { IsAgreed: true };

    private static CommitRequest.Local Checks(CommitRequest.Local request, Func<LocalWrite, bool> which) => new(
        [.. request.Writes.Where(which).Select(write => write.Mode == WriteMode.Check ? write : write with { Mode = WriteMode.Check, Condition = null })],
        request.User)
    { Rights = request.Rights };
}
