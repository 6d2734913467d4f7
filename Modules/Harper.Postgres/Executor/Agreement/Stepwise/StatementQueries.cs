using Harper.Actors.Operations.Sql;
using Harper.Core.Constraints;
using Harper.Core.Sql;
using Harper.Core.Sql.Postgres;
using Harper.Core.Sql.Syntax;
using Harper.Core.Values;

namespace Harper.Actors.Postgres;

/// <summary>Evaluates the queries of a <see cref="StepwiseWrite"/>. All read one snapshot, which has none of the statement's own writes.</summary>
/// <param name="drawn">The calls of sequences in each query so far. After a restart, a query gets the same values again.</param>
internal sealed class StatementQueries(StepScope scope, PgLowering lowering, List<SequenceCalls> drawn)
{
    private const int MaxRememberedQueries = 1000;

    private readonly PgSession _session = scope.Session;
    private readonly SqlHost _host = (SqlHost)lowering.Context.Host;
    private readonly ShapeCache _shapes = new();
    private readonly RecordBuffer _buffer = new(128);
    private int _queries;

    public Task<RowList> RowsOfAsync(Lowered query) => ReadAsync(query.Query, plan: null, row => new(null, null, row[..query.Columns.Count]));

    public Task InsertAsync(WriteLowering plan, TableWriter writer)
    {
        var shape = ShapeOf(plan.Inserted!);
        return ReadAsync(plan.NewRows!, plan, row => new(null, Encoded(shape, row), []), rows => writer.WriteAsync(rows.ReadAll()));
    }

    public IEnumerable<RowVersions> CopiedRowsOf(WriteLowering plan, IEnumerable<CopyPiece> pieces)
    {
        var (shape, format) = (ShapeOf(plan.Inserted!), ((PgStatement.CopyIn)plan.Statement).Format);
        return
            from piece in pieces
            from row in new CopiedRows(piece, format, plan.Table, plan.Inserted!, lowering.Context).Read()
            select new RowVersions(null, Encoded(shape, row), []);
    }

    /// <summary>Finds, locks and writes the rows of an UPDATE or a DELETE.</summary>
    public async Task ChangeAsync(WriteLowering plan, TableWriter writer)
    {
        var (table, shape) = (plan.Table.Definition, ShapeOf(plan.Change!.Columns));
        using var reads = new WriteDependencies(plan.Table.Database, lowering.Context, isDeclared: false);
        await ReadAsync(plan.Change.Query, plan, VersionsOf, async rows =>
        {
            await scope.LockAsync(writer.Operation, rows, reads, _host).ConfigureAwait(false);
            await writer.WriteAsync(rows.ReadAll()).ConfigureAwait(false);
        }).ConfigureAwait(false);

        RowVersions VersionsOf(object?[] row)
        {
            var old = reads.Snapshot.Read(table, RowSpace.KeyOf(table, SqlCodec.Encode(row[0]).ToArray())) ?? throw PgTransaction.Overtaken();
            EncodedRecord? assigned = plan.Change.Columns is [] ? null : Encoded(shape, row.AsSpan(1));
            return new(reads.Snapshot.Detached(old), assigned, plan.Returning is null ? [] : [.. row]);
        }
    }

    /// <summary>What ON CONFLICT DO UPDATE assigns to these rows.</summary>
    public async Task<IEnumerable<RowVersions>> UpdatesOfAsync(WriteLowering plan, WriteTarget target, List<RowAtHand> conflicts)
    {
        var (shape, byKey) = (ShapeOf(plan.Change!.Columns), conflicts.ToDictionary(one => target.KeyOf(one.Record), one => one.Record));
        plan.Conflicts.Clear();
        plan.Conflicts.AddRange(conflicts);
        var rows = await ReadAsync(plan.Change.Query, plan, row =>
            new(byKey[RowSpace.KeyOf(target.Definition, SqlCodec.Encode(row[0]).ToArray())], Encoded(shape, row.AsSpan(1)), [])).ConfigureAwait(false);
        return rows.ReadAll();
    }

    public async Task<RowList> ReturnedAsync(WriteLowering plan, RowList written)
    {
        var returned = new RowList(_session.Transaction);
        foreach (var batch in RowList.Batches(written.ReadAll()))
        {
            plan.Written.Clear();
            plan.Written.AddRange(batch.Select(row => new RowAtHand(row.New ?? row.Old!.Value, row.Values) { Existed = row.Old is not null }));
            foreach (var row in (await RowsOfAsync(plan.Returning!).ConfigureAwait(false)).ReadAll()) returned.Add(row);
        }

        return returned;
    }

    private Shape ShapeOf(List<PgColumn> columns) => _shapes.Intern([.. columns.Select(column => column.Name)]);

    private EncodedRecord Encoded(Shape shape, ReadOnlySpan<object?> values)
    {
        _buffer.BeginRecord();
        foreach (var value in values[..shape.Names.Length]) DeclaredRecords.Append(value, _buffer);
        return new EncodedRecord(shape, _buffer.Written.ToArray());
    }

    /// <param name="plan">The write whose defaults the query may compute.</param>
    /// <param name="write">Takes all rows at the end, or each at once if a function of the query could read the earlier ones.</param>
    private async Task<RowList> ReadAsync(
        SelectStatement query, WriteLowering? plan, Func<object?[], RowVersions> convert, Func<RowList, Task>? write = null)
    {
        var sequences = drawn.ElementAtOrDefault(_queries) ?? new SequenceCalls(_session, mayWrite: true);
        if (_queries++ == drawn.Count && drawn.Count < MaxRememberedQueries) drawn.Add(sequences);
        Attempt<RowList> attempt;
        while ((attempt = await sequences.RunOnceAsync(ReadOnceAsync, locks: null, scope.Cancellation).ConfigureAwait(false)).Restart is not null)
        {
            // Only a restart of the whole statement undoes what functions have done.
            if (lowering.NestsStatements) throw new RestartException(RestartReason.StaleRead);
        }

        if (write is not null) await write(attempt.Result).ConfigureAwait(false);
        return attempt.Result;

        async Task<RowList> ReadOnceAsync()
        {
            Resume(plan, sequences);
            var (rows, held) = (new RowList(_session.Transaction), lowering.Run.Held);
            await foreach (var row in lowering.Rows(query).ConfigureAwait(false))
            {
                rows.Add(convert(row));
                if (write is null || !lowering.NestsStatements) continue;
                await sequences.BeforeNestedAsync(scope.Cancellation).ConfigureAwait(false);
                await write(rows).ConfigureAwait(false);
                rows = new RowList(_session.Transaction);
                Resume(plan, sequences);
            }

            lowering.Run.Hold(held - lowering.Run.Held);
            return rows;
        }
    }

    private void Resume(WriteLowering? plan, SequenceCalls sequences)
    {
        sequences.AfterNested();
        lowering.Context.Sequences = sequences;

        // Its constructor lets the query compute defaults.
        if (plan is not null)
            _ = new DeclaredRecords(plan, new PgConstraints(_session.Parts, plan.Table.Database, lowering.Context, sequences), _session.Caller);

        // Triggers and waits for locks do not count towards the deadline of reads.
        _host.Begin(scope.Cancellation);
        _host.Session.RenewDeadline();
    }
}
