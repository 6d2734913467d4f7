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
/// Has the leader move the counters of sequences. A record that comes without its key by another road than PostgreSQL's gets it here, before it is proposed,
/// because its caller is told the key. Safe for any thread.
/// </summary>
internal sealed class ClusterSequences(IDatabaseDirectory databases, WritePipeline pipeline, Func<WriteList> newList) : WritePolicy
{
    /// <summary>Values that are drawn twice only leave a gap, so a draw whose answer was lost is made again.</summary>
    private const int MostTries = 3;

    public override bool Concerns(IDatabaseHandle database, WriteList writes) => writes.HasCountedKeys
        && database.Engine.Catalog is { Hidden.Count: > 0 } catalog && writes.Names(catalog, static table => SequenceOf(table) is not null);

    public override async ValueTask<WritePlan?> PlanAsync(PendingWrite write)
    {
        var (writes, catalog) = (write.Writes, write.Database.Engine.Catalog);
        var counted = Enumerable.Range(0, writes.Count).Where(index => writes[index].KeyOrigin == KeyOrigin.Counted);
        foreach (var places in counted.GroupBy(index => writes[index].Table))
        {
            if (catalog.Find(places.Key) is not { } table || SequenceOf(table) is not { } name || catalog.Schema.Sequence(name) is not { } sequence) continue;
            var count = places.Count();
            var before = await DrawAsync(catalog.Database, sequence, count, write.Cancellation).ConfigureAwait(false);
            var steps = before.Following(sequence).Take(count).ToList();
            if (steps.Count < count) throw SequenceCounter.Exhausted(sequence);
            foreach (var (index, step) in places.Zip(steps))
            {
                // As in PostgreSQL, a value that a client has taken for a key of its own is an error.
                var keyed = TableEncoder.Of(table).WithKey(writes[index], RowSpace.KeyOf(table, SequenceCounter.Encode(step.Last)));
                writes.Replace(index, keyed with { KeyOrigin = KeyOrigin.Given, Condition = keyed.Condition ?? WriteCondition.New });
            }
        }

        return null;
    }

    /// <summary>Moves a counter on by so many values, and gives it as it stood before.</summary>
    public async Task<SequenceCounter> DrawAsync(DatabaseName database, SequenceDeclaration sequence, int count, CancellationToken cancellation)
    {
        for (var tries = 1; ; tries++)
        {
            try
            {
                return (await CommitAsync(database, SequenceCounter.Drawing(sequence, count), cancellation).ConfigureAwait(false)).Drawn!.Value;
            }
            catch (OperationError lost) when (lost.Case is WriteCase.Unknown or WriteCase.Committed)
            {
                if (tries == MostTries)
                    throw new OperationError(503, $"Sequence '{sequence.Name}' has given no value, so nothing was written: {lost.Message}").Unwritten();
            }
        }
    }

    public Task SetAsync(DatabaseName database, SequenceDeclaration sequence, SequenceCounter counter, CancellationToken cancellation) =>
        CommitAsync(database, counter.ToWrite(sequence), cancellation);

    private static string? SequenceOf(TableDefinition table) => table.Declaration?.Find(table.PrimaryKey)?.Sequence;

    private Task<CommitResult.Written> CommitAsync(DatabaseName database, LocalWrite write, CancellationToken cancellation)
    {
        var writes = newList();
        writes.Add(write);
        return pipeline.CommitAsync(databases.Require(database, 404), writes, user: null, default, cancellation);
    }
}
