using System.Collections.Immutable;
using Harper.Actors.Membership;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Records;
using Harper.Core.Schema;
using Harper.Core.Sessions;
using Harper.Core.TransactionLog;
using Harper.Core.Transactions;
using Harper.Core.Values;
using Harper.Core.Wire.Control;

namespace Harper.Actors.Subscriptions;

/// <summary>Messages made from one stretch of the log or one chunk of a copy.</summary>
/// <param name="Position">The position up to which they cover the log; null within a copy.</param>
internal sealed record SubscriptionBatch(
    ImmutableArray<byte[]> Messages, double? Position = null, int Transactions = 0, int Records = 0, TableName? Table = null, int CopiedRows = 0,
    long CopiedBytes = 0, bool CopyEnds = false);

/// <summary>Rows as they will be sent. The contents of their blobs are queued.</summary>
internal readonly record struct PreparedRows(CopyChunkRead Chunk, bool MayHaveBlobs);

/// <summary>
/// What the readers of one stream write to: the messages of the batch that is being made, and the contents of blobs that are still to be sent.
/// </summary>
/// <param name="batchesContents">Contents of blobs travel within data messages.</param>
internal sealed class SubscriptionOutput(SubscriptionSource source, bool batchesContents)
{
    private readonly BlobSending _blobs = new(source.Database, source.Changes, batchesContents, source.Resumed);

    public List<byte[]> Messages { get; } = [];

    public StreamStop Stop { get; } = new();

    /// <summary>Says which changes stay on this node although their table passes; null: none.</summary>
    public Predicate<Change>? Withheld { get; } = source.Database.Name.IsSystem ? new NodeRecordTable(source.Database, source.Self).Withholds : null;

    /// <summary>While this is true, the pump reads nothing but contents.</summary>
    public bool HasContents => !_blobs.IsEmpty;

    public void Add(ControlFrame frame) => Messages.Add(ControlFrameCodec.Encode(frame));

    /// <summary>Adds a piece of a content, unless the peer has it from an interrupted stream.</summary>
    public void Add(BlobPiece piece)
    {
        var received = source.Resumed?.OffsetOf(piece.File) ?? 0;
        if (received == 0 || piece.Offset + piece.Content.Length > received) source.Changes.AppendBlob(piece, Messages);
    }

    public SubscriptionBatch Batch(double? position = null) => new([.. Messages], position);

    public SubscriptionBatch ReadContents()
    {
        _blobs.Read(source.Settings.CopyChunkBytes, Messages);
        source.Changes.Flush(Messages);
        return Batch();
    }

    /// <summary>Called before records are written. True: their contents follow them, and the stream cannot be cut before the last of those.</summary>
    public bool LetsContentsFollow()
    {
        if (HasContents) Stop.Pass(intoBlobs: true);
        return HasContents;
    }

    /// <summary>Queues the contents of a transaction's blobs, and returns it as it is sent.</summary>
    public LoggedTransaction Prepare(LoggedTransaction transaction)
    {
        if (!transaction.Changes.Any(HasBlobs)) return transaction;
        var changes = transaction.Changes.Select(logged => HasBlobs(logged) ? logged with { Change = _blobs.Add(logged.Change, transaction.Stamp) } : logged);
        return transaction with { Changes = [.. changes] };

        static bool HasBlobs(LoggedChange logged) => logged.Held is HeldKind.WithBlobs or HeldKind.Blobs;
    }

    public PreparedRows Prepare(CopyChunkRead chunk)
    {
        if (Withheld is { } withheld) chunk = chunk with { Changes = chunk.Changes.RemoveAll(copied => withheld(copied.Change)) };
        if (!source.Database.Engine.Counts.HasBlobs) return new PreparedRows(chunk, MayHaveBlobs: false);
        var changes = chunk.Changes.Select(copied => copied with { Change = _blobs.Add(copied.Change, copied.Stamp) });
        return new PreparedRows(chunk with { Changes = [.. changes] }, MayHaveBlobs: true);
    }

    public SubscriptionBatch Write(PreparedRows rows)
    {
        var (chunk, catalog) = (rows.Chunk, source.Database.Engine.Catalog);
        if (chunk.Range is { } range)
        {
            var filtered = chunk.Changes.Select(copied => (
                new LoggedChange(copied.Change, false, BlobValue.Files(copied.Change.Value) is null ? HeldKind.None : HeldKind.WithBlobs), copied.Stamp));
            source.Changes.AppendFiltered(filtered.Concat(chunk.Receipts ?? []), range, catalog, Messages);
        }

        var hasCounters = chunk.Changes.Any(
            each => Core.Routing.SummedRows.IsSum(each) || (each.Change.Kind == ChangeKind.Patch && Counter.HasAdd(each.Change.Value)));
        for (var at = 0; chunk.Range is null && at < chunk.Changes.Length; at++)
        {
            var (change, stamp) = chunk.Changes[at];
            source.Changes.RowGoesOn = hasCounters && at + 1 < chunk.Changes.Length && chunk.Changes[at + 1].Change.Key == change.Key;
            source.Changes.AppendCopied(change, stamp, catalog, Messages, rows.MayHaveBlobs && BlobValue.Files(change.Value) is not null);
        }

        source.Changes.Flush(Messages);
        return new SubscriptionBatch([.. Messages], null, 0, chunk.Changes.Length, chunk.Place?.Table, chunk.Rows, chunk.Bytes);
    }

    /// <param name="position">The position that the message states; null: none.</param>
    public void Write(LoggedTransaction transaction, DatabaseCatalog catalog, double? position)
    {
        if (!transaction.RowStamps.IsDefault)
        {
            source.Changes.AppendFiltered(transaction.Changes.Zip(transaction.RowStamps), null, catalog, Messages);
            return;
        }

        if (source.Changes.CarriesTraces) source.Database.Meter?.Traces?.Announce(source.Database.Name, transaction.Stamp, Messages);
        source.Changes.Append(transaction, catalog, position, Messages);
    }
}
