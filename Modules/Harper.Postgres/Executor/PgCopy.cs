using Harper.Core.Postgres;
using Harper.Core.Sql.Postgres;

namespace Harper.Actors.Postgres;

/// <summary>Carries the data of one COPY.</summary>
internal sealed class PgCopy(PgSession session, PgChannel channel, CopyFormat format)
{
    private readonly PgReplies _replies = channel.Replies;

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

    public async Task<PgWritten> ReceiveAsync(PgPrepared prepared, bool isLast, CancellationToken cancellation)
    {
        var plan = await session.Transaction.Locks.WithCurrentNamesAsync(() => DescribeAsync((PgStatement.CopyIn)prepared.Statement)).ConfigureAwait(false);
        await channel.FlushAsync().ConfigureAwait(false);
        var input = new CopyInput(session, channel, format, cancellation);
        await input.ReceiveAsync(plan.IsStepwise ? null : new Overflow(session, prepared, plan, cancellation)).ConfigureAwait(false);
        return await session.Transaction.WriteAsync(new PgWrite(session, prepared, [], input), isLast, cancellation).ConfigureAwait(false);
    }

    /// <summary>Tells the client the columns. A load locks the table before its first row, so the right to insert is checked here.</summary>
    private async ValueTask<WriteLowering> DescribeAsync(PgStatement.CopyIn copy)
    {
        using var host = session.HostOf(copy, default);
        var plan = new WriteLowering(copy, await PgLowering.OfAsync(copy, session.Transaction.ContextOf(host), [], null).ConfigureAwait(false));
        if (plan.Table.Definition is { HasLocks: true, Declaration: not null }) StatementWriter.Open(plan, host.Session);
        _replies.BeginCopy(isIn: true, format, [.. plan.Inserted!.Select(column => new PgField(column.Name, column.Type))]);
        return plan;
    }
}
