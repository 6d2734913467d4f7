using Harper.Core;
using Harper.Core.Schema;
using Harper.Core.Sql.Postgres;
using Harper.Core.Transactions;

namespace Harper.Actors.Postgres;

/// <summary>The data of one COPY FROM. It stays in memory while it fits into a single step, and is otherwise written as it arrives.</summary>
internal sealed class CopyInput(PgSession session, PgChannel channel, CopyFormat format, CancellationToken cancellation)
{
    private readonly CopyPieces _data = new(format);
    private readonly List<(long Offset, int Length, int LinesBefore)> _spooled = [];
    private bool _hasEnded;

    public long Bytes => _data.Bytes;

    /// <summary>Set if the data is too large for a single step.</summary>
    public WriteSteps? Steps { get; private set; }

    /// <summary>Leaves room for what a row takes beside its text, so that a piece becomes one step.</summary>
    private bool HasPiece => _data.Rows > 0 && WriteIntents.IsBatchFull(_data.Rows, 2L * _data.Bytes);

    /// <summary>Receives data until it ends or is too large.</summary>
    /// <param name="overflow">Null keeps all data in a temporary file, so that no trigger runs while the client sends.</param>
    public async Task ReceiveAsync(Overflow? overflow)
    {
        while (Steps is null && await ReceiveMessageAsync().ConfigureAwait(false))
        {
            Steps = overflow?.StepsFor(_data.Rows, 2L * _data.Bytes, _data.Bytes);
            if (overflow is not null || !HasPiece) continue;
            var piece = _data.Take(_data.Rows);
            _spooled.Add((session.Transaction.Large.Scratch.Append(piece.Data.Span), piece.Data.Length, piece.LinesBefore));
        }
    }

    public IAsyncEnumerable<object?[]> RowsAsync(WriteLowering plan, PgContext context) =>
        PiecesAsync().SelectMany(piece => new CopiedRows(piece, format, plan.Table, plan.Inserted!, context).Read());

    public async ValueTask WriteAsync(WriteLowering plan, StatementQueries queries, TableWriter writer)
    {
        // The check of a domain needs the session, and so cannot run on a second thread.
        var parsesAhead = Steps is not null && session.Parts.Limits.ParsesAhead
            && plan.Inserted!.TrueForAll(column => column.Attribute.Column is { IsCompositeOrDomain: false });
        List<(object?[] Values, int Line)> parsed = [];
        await foreach (var piece in PiecesAsync().ConfigureAwait(false))
        {
            if (Steps is not null) queries.Host.RenewDeadline();
            var reader = new CopiedRows(piece, format, plan.Table, plan.Inserted!, queries.Lowering.Context);
            var rows = reader.Read().Select(row => (row, reader.Line!.Value));
            var parsing = parsesAhead ? Task.Run(rows.ToList) : null;
            try
            {
                await AddAsync(parsing is null ? rows : parsed).ConfigureAwait(false);
            }
            finally
            {
                // An error in the earlier piece is reported first.
                if (parsing is Task running) await running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }

            if (parsing is not null) parsed = await parsing.ConfigureAwait(false);
        }

        await AddAsync(parsed).ConfigureAwait(false);

        ValueTask AddAsync(IEnumerable<(object?[] Values, int Line)> rows) =>
            writer.WriteAsync(rows.Select(row => queries.NewRow(writer.Operation, row.Values) with { Line = row.Line }));
    }

    /// <summary>Each is valid until the next is asked for. Without <see cref="Steps"/> they can be read again.</summary>
    private async IAsyncEnumerable<CopyPiece> PiecesAsync()
    {
        foreach (var (offset, length, linesBefore) in _spooled)
        {
            var bytes = new byte[length];
            session.Transaction.Large.Scratch.Read(offset, bytes);
            yield return new CopyPiece(bytes, linesBefore);
        }

        while (!_hasEnded)
        {
            while (HasPiece) yield return _data.Take(Threshold.IntentBatch.Piece(_data.Rows, WriteIntents.BatchRows));
            await ReceiveMessageAsync().ConfigureAwait(false);
        }

        yield return _data.Rest();
    }

    private async ValueTask<bool> ReceiveMessageAsync()
    {
        if (await channel.ReadAsync(session.Parts.Limits.Holding, leaving: CancellationToken.None).ConfigureAwait(false) is not { Kind: not 'c' } message)
        {
            _hasEnded = true;
            await session.CheckRightsAsync().ConfigureAwait(false);
            return false;
        }

        cancellation.ThrowIfCancellationRequested();
        if (message.Kind is 'H' or 'S') return true;
        if (message.Kind != 'd') throw message.Kind == 'f' ? PgError.Of("57014", "COPY from stdin failed") : PgError.Protocol("unexpected message during COPY");
        var (bytes, most) = (Bytes + message.Rest.Length, session.Parts.Sql.Operations.MaxTransactionBytes);
        if (bytes > most) throw PgError.Of("54000", $"COPY takes at most {most >> 20} MiB: load a larger file with harper import");
        session.Hold(2 * bytes);
        _data.Add(message.Rest.Span);
        return true;
    }
}
