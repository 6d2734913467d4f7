using Harper.Core.Postgres;
using Harper.Core.Sql.Postgres;
using Harper.Core.Storage.Layout;

namespace Harper.Actors.Postgres;

/// <summary>Carries the data of one COPY.</summary>
internal sealed class PgCopy(PgSession session, PgChannel channel, CopyFormat format)
{
    private readonly PgReplies _replies = channel.Replies;

    public async Task<long> SendAsync(Lowered query, PgLowering lowering)
    {
        var (columns, rows, count) = (PgField.Of(query)!, lowering.Rows(query.Query), 0L);
        _replies.BeginCopy(isIn: false, format, columns);
        await foreach (var row in rows.ConfigureAwait(false))
        {
            _replies.Copy(row, columns, format, lowering.Context, isFirst: count++ == 0);
            if (_replies.IsFull) await channel.FlushAsync().ConfigureAwait(false);
        }

        _replies.Copy(null, columns, format, lowering.Context, isFirst: count == 0);
        return count;
    }

    /// <summary>The data is one transaction, and so has the limit of one.</summary>
    public async Task<ReadOnlyMemory<byte>> ReceiveAsync(PgStatement.CopyIn copy, CancellationToken cancellation)
    {
        using (var host = session.HostOf(copy, default))
        {
            var plan = new WriteLowering(copy, await PgLowering.OfAsync(copy, session.Transaction.ContextOf(host), [], null).ConfigureAwait(false));
            _replies.BeginCopy(isIn: true, format, [.. plan.Inserted!.Select(column => new PgField(column.Name, column.Type))]);
        }

        await channel.FlushAsync().ConfigureAwait(false);
        var (data, most) = (new ByteBuilder(), session.Parts.Sql.Operations.MaxTransactionBytes);
        while (await channel.ReadAsync(session.Parts.Limits.Holding, leaving: CancellationToken.None).ConfigureAwait(false) is { Kind: not 'c' } message)
        {
            cancellation.ThrowIfCancellationRequested();
            if (message.Kind is 'H' or 'S') continue;
            if (message.Kind != 'd')
                throw message.Kind == 'f' ? PgError.Of("57014", "COPY from stdin failed") : PgError.Protocol("unexpected message during COPY");
            if (data.Length + message.Rest.Length > most)
                throw PgError.Of("54000", $"COPY takes at most {most >> 20} MiB: load a larger file with harper import");
            session.Hold(2L * (data.Length + message.Rest.Length));
            data.Bytes(message.Rest.Span);
        }

        await session.CheckRightsAsync().ConfigureAwait(false);
        return data.WrittenMemory;
    }
}
