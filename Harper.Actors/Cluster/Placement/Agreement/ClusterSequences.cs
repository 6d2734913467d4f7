using Harper.Actors.Data;
using Harper.Actors.Databases;
using Harper.Actors.Writing;
using Harper.Core.Commit;
using Harper.Core.Constraints;
using Harper.Core.Identity;
using Harper.Core.Operations;
using Harper.Core.Operations.Writes;
using Harper.Core.Residency;
using Harper.Core.Schema;
using Harper.Core.Transactions;

namespace Harper.Actors.Agreement;

/// <summary>
/// Draws the values of sequences, from the leader or from this node's ranges. A record that another API writes without its key gets it here,
/// because its caller is told the key. Safe for any thread.
/// </summary>
internal sealed class ClusterSequences(IDatabaseDirectory databases, WritePipeline pipeline, Func<WriteList> newList, LocalSequences local) : WritePolicy
{
    /// <summary>Values that are drawn twice only leave a gap, so a draw whose answer was lost is made again.</summary>
    private const int MostTries = 3;

    public override bool Concerns(IDatabaseHandle database, WriteList writes) => database.Engine.Catalog is { Hidden.Count: > 0 } catalog
        && ((writes.HasCountedKeys && writes.Names(catalog, static table => SequenceOf(table) is not null)) || MayNeedDefaults(catalog, writes));

    public override async ValueTask<WritePlan?> PlanAsync(PendingWrite write)
    {
        var (writes, catalog) = (write.Writes, write.Database.Engine.Catalog);
        var counted = Enumerable.Range(0, writes.Count).Where(index => writes[index].KeyOrigin == KeyOrigin.Counted);
        foreach (var places in counted.GroupBy(index => writes[index].Table))
        {
            if (catalog.Find(places.Key) is not { } table || SequenceOf(table) is not { } name || catalog.Schema.Sequence(name) is not { } sequence) continue;
            var values = await DrawAllAsync(write, sequence, places.Count()).ConfigureAwait(false);
            foreach (var (index, value) in places.Zip(values))
            {
                // As in PostgreSQL, a value that a client has taken for a key of its own is an error.
                var keyed = TableEncoder.Of(table).WithKey(writes[index], RowSpace.KeyOf(table, SequenceCounter.Encode(value)));
                writes.Replace(index, keyed with { KeyOrigin = KeyOrigin.Given, Condition = keyed.Condition ?? WriteCondition.New });
            }
        }

        return null;
    }

    public override async ValueTask<CommitRequest.Local> FetchAsync(PendingWrite write, CommitRequest.Local request, FetchRoom room)
    {
        var (database, catalog) = (write.Database, write.Database.Engine.Catalog);
        if (!MayNeedDefaults(catalog, write.Writes)) return request;
        var expressions = database.Engine.Dialect?.Open(database.Name, catalog.Schema, database.Now) ?? NoExpressions.Instance;
        Dictionary<string, int> needed;
        using (var view = database.OpenView()) needed = SequenceDefaults.Needed(view, request.Writes, expressions.WithBudget(RoutinePrecheck.WriteSeconds));
        var defaults = new SequenceDefaults();
        foreach (var (name, count) in needed)
            if (catalog.Schema.Sequence(name) is { } sequence) defaults.Add(sequence, await DrawAllAsync(write, sequence, count).ConfigureAwait(false));
        return request with { SequenceDefaults = defaults };
    }

    /// <summary>This node's ranges of a sequence, or null if the leader gives out each value.</summary>
    public NodeSequence? RangesOf(DatabaseName name, SequenceDeclaration sequence) =>
        databases.Find(name) is { } database && local.Find(database, sequence.Id) is { } found ? local.Of(database, found) : null;

    /// <returns>Fewer values if the sequence has no more.</returns>
    public async ValueTask<List<long>> DrawAsync(DatabaseName name, SequenceDeclaration sequence, int count, CancellationToken cancellation)
    {
        var database = databases.Require(name, 404);
        if (await local.FindWhenReadyAsync(database, sequence.Id, cancellation).ConfigureAwait(false) is { } found)
            return await local.Of(database, found).DrawAsync(found, count, cancellation).ConfigureAwait(false);
        for (var tries = 1; ; tries++)
        {
            try
            {
                var written = await CommitAsync(name, SequenceCounter.Drawing(sequence, count), cancellation).ConfigureAwait(false);
                return [.. written.Drawn!.Value.Following(sequence).Take(count).Select(step => step.Last)];
            }
            catch (OperationError lost) when (lost.Case is WriteCase.Unknown or WriteCase.Committed)
            {
                if (tries == MostTries)
                    throw new OperationError(503, $"Sequence '{sequence.Name}' has given no value, so nothing was written: {lost.Message}").Unwritten();
            }
        }
    }

    public async Task SetAsync(DatabaseName name, SequenceDeclaration sequence, SequenceCounter counter, CancellationToken cancellation)
    {
        var database = databases.Require(name, 404);
        if (await local.FindWhenReadyAsync(database, sequence.Id, cancellation).ConfigureAwait(false) is { } found)
            await local.SetAsync(database, found, counter, cancellation).ConfigureAwait(false);
        else await CommitAsync(name, counter.ToWrite(sequence), cancellation).ConfigureAwait(false);
    }

    private static bool MayNeedDefaults(DatabaseCatalog catalog, WriteList writes) =>
        catalog.HasLocalLocks && writes.Locks is null && writes.Names(catalog, SequenceDefaults.Concerns);

    private static string? SequenceOf(TableDefinition table) => table.Declaration?.Find(table.PrimaryKey)?.Sequence;

    private async ValueTask<List<long>> DrawAllAsync(PendingWrite write, SequenceDeclaration sequence, int count)
    {
        var values = await DrawAsync(write.Database.Name, sequence, count, write.Cancellation).ConfigureAwait(false);
        return values.Count == count ? values : throw SequenceCounter.Exhausted(sequence);
    }

    private Task<CommitResult.Written> CommitAsync(DatabaseName database, LocalWrite write, CancellationToken cancellation)
    {
        var writes = newList();
        writes.Add(write);
        return pipeline.CommitAsync(databases.Require(database, 404), writes, user: null, default, cancellation);
    }
}
