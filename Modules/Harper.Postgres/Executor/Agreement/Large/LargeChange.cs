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
internal sealed class LargeChange(PgLowering source, WriteLowering plan, PgSession session, double beganAt)
{
    private readonly SelectStatement _query = plan.Change!.Query;
    private readonly List<RowAtHand> _atHand = [];

    /// <summary>Its constructor also lets the query compute defaults.</summary>
    private DeclaredRecords _declared = new(plan, new PgConstraints(session.Parts, plan.Table.Database, source.Context), session.Caller);

    /// <summary>Set above READ COMMITTED, where a concurrent change fails the statement.</summary>
    public IReadView? Snapshot { get; init; }

    /// <summary>Only a batch can run again with other values of a sequence, so the query selects just the keys.</summary>
    public bool DrawsValues { get; init; }

    public SelectStatement Query => DrawsValues ? _query with { Items = [_query.Items[0]] } : _query;

    /// <summary>As in PostgreSQL, the statement sees the new versions of changed rows, and all other rows as of its snapshot.</summary>
    private SelectStatement Recheck => field ??= _query with { From = [source.Uses[_query.From[0].Alias!].AtHand(_atHand), .. _query.From.Skip(1)] };

    private SelectStatement Values => field ??= Recheck with { Where = null };

    public async Task<RowBatch> ComputeAsync(LatestRows latest, List<object?[]> rows)
    {
        var table = latest.Table(plan.Table.Definition.Name);
        var policy = latest.PolicyOf(table.Name);
        var trustsVersions = !latest.HasCommittedIntents(table.Name);
        var (changes, written, keys) = (new List<RowChange>(rows.Count), new List<RowAtHand>(rows.Count), new HashSet<RecordKey>(rows.Count));
        Dictionary<RecordKey, EncodedRecord> outdated = [], withoutValues = [];
        if (DrawsValues) _declared = new DeclaredRecords(plan, latest.Constraints, session.Caller);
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
            if (current is not { Record: var before } || policy?.Shows(before) == false) continue;

            bytes += WriteIntents.SizeOf(before);
            if (hasChanged || (!trustsVersions && latest.HasCommittedIntent(table.Name, key))) outdated[key] = before;
            else if (DrawsValues) withoutValues[key] = before;
            else Add(rows[consumed], before);
        }

        if (withoutValues.Count > 0) await EvaluateAsync(Values, withoutValues).ConfigureAwait(false);
        if (outdated.Count > 0) await EvaluateAsync(Recheck, outdated).ConfigureAwait(false);
        return new RowBatch(consumed, changes, written);

        RecordKey KeyOf(object?[] row) => RowSpace.KeyOf(table, SqlCodec.Encode(row[0]).ToArray());

        void Add(object?[] row, EncodedRecord before)
        {
            var change = _declared.Changed(plan.Change!.Columns, row.Skip(1), before, WriteCondition.Known).Change;
            policy?.Check(change);
            changes.Add(change);
            written.Add(new RowAtHand(change.After ?? before, row));
        }

        async Task EvaluateAsync(SelectStatement query, Dictionary<RecordKey, EncodedRecord> records)
        {
            _atHand.Clear();
            _atHand.AddRange(records.Values.Select(record => new RowAtHand(record, [])));
            var held = source.Run.Held;
            source.Context.Sequences = latest.Context.Sequences;
            await foreach (var row in source.Rows(query).ConfigureAwait(false))
                if (records.Remove(KeyOf(row), out var before)) Add([.. row], before);
            source.Context.Sequences = null;
            source.Run.Hold(held - source.Run.Held);
        }
    }
}
