using Harper.Core.Constraints;
using Harper.Core.Keys;
using Harper.Core.Reading;
using Harper.Core.Schema;
using Harper.Core.Sql;
using Harper.Core.Sql.Postgres;
using Harper.Core.Sql.Syntax;
using Harper.Core.Transactions;
using Harper.Core.Values;

namespace Harper.Actors.Postgres;

/// <summary>What a large statement makes of the first rows of its query.</summary>
/// <param name="Consumed">How many of those rows it has dealt with.</param>
/// <param name="Written">The rows that RETURNING reads.</param>
internal readonly record struct RowBatch(int Consumed, List<RowChange> Changes, List<RowAtHand> Written);

/// <summary>Applies the rows that a large UPDATE or DELETE has selected in its snapshot to the latest versions of those rows.</summary>
/// <param name="beganAt">The snapshot has at least this version.</param>
internal sealed class LargeChange(PgLowering source, WriteLowering plan, DeclaredRecords declared, double beganAt)
{
    private readonly List<RowAtHand> _rechecked = [];
    private SelectStatement? _recheck;

    /// <summary>Set above READ COMMITTED, where a concurrent change fails the statement.</summary>
    public IReadView? Snapshot { get; init; }

    public async Task<RowBatch> ComputeAsync(LatestRows latest, List<object?[]> rows)
    {
        var table = latest.Table(plan.Table.Definition.Name);
        var trustsVersions = !latest.HasCommittedIntents(table.Name);
        var (changes, written, keys) = (new List<RowChange>(rows.Count), new List<RowAtHand>(rows.Count), new HashSet<RecordKey>(rows.Count));
        Dictionary<RecordKey, EncodedRecord> outdated = [];
        var consumed = 0;
        for (var bytes = 0L; consumed < rows.Count && bytes < WriteIntents.BatchBytes; consumed++)
        {
            // A join may match a row several times, and only the first match counts.
            var key = KeyOf(rows[consumed]);
            if (!keys.Add(key)) continue;
            var current = latest.Read(table, key);
            var hasChanged = !(current?.Version <= beganAt);
            if (hasChanged && latest.HasOwnIntent(table.Name, key)) continue;
            if (Snapshot is not null && Snapshot.ReadRow(table, key)?.Latest.Version != current?.Version) throw PgIsolation.ConcurrentUpdate();
            if (current is not { Record: var before }) continue;

            bytes += WriteIntents.SizeOf(before);
            if (hasChanged || !trustsVersions) outdated[key] = before;
            else Add(rows[consumed], before);
        }

        if (outdated.Count > 0)
        {
            var held = source.Run.Held;
            await foreach (var row in Reevaluate(outdated.Values).ConfigureAwait(false))
                if (outdated.Remove(KeyOf(row), out var before)) Add([.. row], before);
            source.Run.Hold(held - source.Run.Held);
        }

        return new RowBatch(consumed, changes, written);

        RecordKey KeyOf(object?[] row) => RowSpace.KeyOf(table, SqlCodec.Encode(row[0]).ToArray());

        void Add(object?[] row, EncodedRecord before)
        {
            var change = declared.Changed(plan.Change!.Columns, row.Skip(1), before, WriteCondition.Known).Change;
            changes.Add(change);
            written.Add(new RowAtHand(change.After ?? before, row));
        }
    }

    /// <summary>As in PostgreSQL, the statement sees the new versions of these rows, and all other rows as of its snapshot.</summary>
    private IAsyncEnumerable<object?[]> Reevaluate(IEnumerable<EncodedRecord> records)
    {
        var query = plan.Change!.Query;
        _recheck ??= query with { From = [source.Uses[query.From[0].Alias!].AtHand(_rechecked), .. query.From.Skip(1)] };
        _rechecked.Clear();
        _rechecked.AddRange(records.Select(record => new RowAtHand(record, [])));
        return source.Rows(_recheck);
    }
}
