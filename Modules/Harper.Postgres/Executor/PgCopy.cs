using Harper.Core.Postgres;
using Harper.Core.Sql.Postgres;

namespace Harper.Actors.Postgres;

/// <summary>Carries the data of one COPY.</summary>
internal sealed class PgCopy(PgSession session, PgChannel channel, CopyFormat format)
{
    private readonly PgReplies _replies = channel.Replies;

    /// <summary>Set if the table has triggers.</summary>
    private CopySpool? _spool;

    public async Task<long> SendAsync(StatementResult rows)
    {
        var (columns, count) = (rows.Columns!, 0L);
        _replies.BeginCopy(isIn: false, format, columns);
        while (await rows.NextAsync().ConfigureAwait(false) is { } row)
        {
            _replies.Copy(row, columns, format, rows.Context, isFirst: count++ == 0);
            if (_replies.IsFull) await channel.FlushAsync().ConfigureAwait(false);
        }

        _replies.Copy(null, columns, format, rows.Context, isFirst: count == 0);
        return count;
    }

    /// <summary>Takes the data, and inserts it as one write. More than that holds becomes a <see cref="LargeStatement"/> or a <see cref="PgLoad"/>.</summary>
    public async Task<PgWritten> ReceiveAsync(PgPrepared prepared, bool isLast, CancellationToken cancellation)
    {
        var table = await session.Transaction.Locks.WithCurrentNamesAsync(() => DescribeAsync((PgStatement.CopyIn)prepared.Statement)).ConfigureAwait(false);
        await channel.FlushAsync().ConfigureAwait(false);
        var (data, load, mayLoad) = (new CopyPieces(format), new PgLoad(session, prepared, [], cancellation), PgLoad.IsPossible(table, session));
        mayLoad &= _spool is null;
        var mayBeLarge = !mayLoad && _spool is null && LargeStatement.IsPossible(table, session);
        LargeStatement? large = null;
        var most = session.Parts.Sql.Operations.MaxTransactionBytes;
        while (await channel.ReadAsync(session.Parts.Limits.Holding, leaving: CancellationToken.None).ConfigureAwait(false) is { Kind: not 'c' } message)
        {
            cancellation.ThrowIfCancellationRequested();
            if (message.Kind is 'H' or 'S') continue;
            if (message.Kind != 'd')
                throw message.Kind == 'f' ? PgError.Of("57014", "COPY from stdin failed") : PgError.Protocol("unexpected message during COPY");
            if (data.Bytes + message.Rest.Length > most)
                throw PgError.Of("54000", $"COPY takes at most {most >> 20} MiB: load a larger file with harper import");
            session.Hold(2L * (data.Bytes + message.Rest.Length));
            data.Add(message.Rest.Span);
            _spool?.TakeFrom(data);
            if (mayBeLarge && large is null && PendingRows.ExceedsBuffer(data.Rows, 2L * data.Bytes))
            {
                large = new LargeStatement(session, prepared, [], table, cancellation);
                await large.BeginAsync().ConfigureAwait(false);
            }

            if (large is not null) await large.CopyAsync(data).ConfigureAwait(false);
            if (mayLoad && !load.HasBegun && PgLoad.IsNeeded(table, session.Transaction.Pending, data.Rows, data.Bytes))
                await load.BeginAsync(table).ConfigureAwait(false);
            while (load.HasBegun && data.Rows > 0 && (data.Rows >= PgLoad.BatchRows || data.Bytes >= PgLoad.BatchBytes))
                await load.AddAsync(data.Take(Math.Min(data.Rows, PgLoad.BatchRows)), format).ConfigureAwait(false);
        }

        await session.CheckRightsAsync().ConfigureAwait(false);
        if (_spool?.ReadAll().Append(data.Rest()) is { } pieces)
            return await new StepwiseWrite(session, prepared, [], cancellation) { Copied = pieces }.RunAsync().ConfigureAwait(false);
        if (large is not null) return await large.FinishCopyAsync(data).ConfigureAwait(false);
        if (!load.HasBegun)
            return await session.Transaction.WriteAsync(new PgWrite(session, prepared, [], data.Rest().Data), isLast, cancellation).ConfigureAwait(false);
        await load.AddAsync(data.Rest(), format).ConfigureAwait(false);
        await load.FinishAsync().ConfigureAwait(false);
        return new PgWritten($"COPY {load.Count}", null, []);
    }

    /// <summary>Tells the client the columns. A load locks the table before its first row, so the right to insert is checked here.</summary>
    private async ValueTask<PgTable> DescribeAsync(PgStatement.CopyIn copy)
    {
        using var host = session.HostOf(copy, default);
        var plan = new WriteLowering(copy, await PgLowering.OfAsync(copy, session.Transaction.ContextOf(host), [], null).ConfigureAwait(false));
        if (LargeTransaction.CanHaveIntents(plan.Table.Definition)) _ = PgWrite.Open(plan, host.Session);
        if (plan.IsStepwise) _spool = new CopySpool(session.Transaction);
        _replies.BeginCopy(isIn: true, format, [.. plan.Inserted!.Select(column => new PgField(column.Name, column.Type))]);
        return plan.Table;
    }
}
