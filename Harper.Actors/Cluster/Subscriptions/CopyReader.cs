using Harper.Actors.Residency;
using Harper.Actors.Routing;
using Harper.Core.Reading;
using Harper.Core.Sessions;
using Harper.Core.Wire.Control;

namespace Harper.Actors.Subscriptions;

/// <summary>Reads a copy for one stream: its start, the rows chunk by chunk, and its end (rule 21).</summary>
internal sealed class CopyReader(SubscriptionSource source, CopyPlan plan, StreamDialect dialect)
{
    private readonly SubscriptionOutput _output = dialect.Output;
    private readonly ReplicaCopy? _replicas = source.Supplied is { } supplied ? new(supplied, plan, source.Settings.CopyChunkRows) : null;
    private Next _next;

    /// <summary>Null: the copy sends rows.</summary>
    private SnapshotReader? _snapshot = SnapshotReader.For(source, plan, dialect.Output);

    /// <summary>Where the next chunk begins; null once the last one was read.</summary>
    private CopyPlace? _place = plan.Start;

    /// <summary>The next chunk, when it had to be fetched from other nodes.</summary>
    private CopyChunkRead? _fetched;

    /// <summary>Counts only at <see cref="Next.Rows"/>.</summary>
    private PreparedRows _rows;

    private enum Next
    {
        Start,
        Chunk,

        /// <summary>The rows of a chunk whose contents went first.</summary>
        Rows,

        /// <summary>What ends a chunk whose contents followed it.</summary>
        ChunkEnd,

        /// <summary>The end of the copy, which the dialect had put off.</summary>
        End,

        Nothing,
    }

    public bool IsDone => _next == Next.Nothing;

    public bool HasRest => _next is Next.Rows or Next.ChunkEnd or Next.End;

    private bool NeedsWholeRows => source.Spread is var (tables, peer) && tables.NeedsWholeRows(source.Database, peer, plan.Filter);

    /// <summary>Waiting for other nodes must not take one of the few threads that all streams share.</summary>
    public async ValueTask ReadyAsync(CancellationToken cancellation)
    {
        if (_snapshot is not null) await _snapshot.ReadyAsync(cancellation).ConfigureAwait(false);
        if (_replicas is not null) await _replicas.Pending.WaitAsync(cancellation).ConfigureAwait(false);
        if (_next is Next.Start or Next.Chunk && NeedsWholeRows) _fetched ??= await SpreadView.OnOwnThreadAsync(Fetch, cancellation).ConfigureAwait(false);
    }

    public SubscriptionBatch Read() => _next switch
    {
        Next.Start => Start(),
        Next.Chunk => ReadChunk(),
        Next.Rows => WriteRows(),
        Next.ChunkEnd => EndChunk(),
        _ => End(),
    };

    private SubscriptionBatch Start()
    {
        _output.Add(new ControlFrame.CopyStart(plan.StartPosition, CopyWalk.OrderVersion, dialect.SourceOf(plan)));
        _next = Next.Chunk;
        return ReadChunk();
    }

    private SubscriptionBatch ReadChunk()
    {
        if (_snapshot?.Read() is { } files) return files;
        _snapshot = null;
        if (_replicas is { Pending.IsCompleted: false }) return _output.Batch();
        CopyChunkRead chunk;
        using (var view = source.Database.OpenView())
        {
            if (dialect.ReadBeforeRows(view, plan)) return _output.Batch();
            (chunk, _fetched) = (_fetched ?? (NeedsWholeRows ? Fetch() : ChunkOf(view)), null);
        }

        if (chunk.WantsPage)
        {
            _replicas!.Fetch(chunk.Place!, source.Database.Engine.Catalog);
            return _output.Batch();
        }

        (_place, _rows, _next) = (chunk.Place, _output.Prepare(chunk), Next.Rows);
        return dialect.SendsContentsFirst && _output.HasContents ? _output.ReadContents() : WriteRows();
    }

    private SubscriptionBatch WriteRows()
    {
        var contentsFollow = _output.LetsContentsFollow();
        var rows = _output.Write(_rows);
        (_rows, _next) = (default, Next.ChunkEnd);
        if (contentsFollow) return rows;
        var end = EndChunk();
        return rows with { Messages = end.Messages, CopyEnds = end.CopyEnds };
    }

    private SubscriptionBatch EndChunk()
    {
        _next = _place is null ? Next.End : Next.Chunk;
        return _place is null && !dialect.DefersEnd(plan) ? End() : _output.Batch() with { Table = _place?.Table };
    }

    private SubscriptionBatch End()
    {
        if (dialect.ReadAfterRows(plan)) return _output.Batch();
        dialect.EndCopy(plan);
        _next = Next.Nothing;
        return _output.Batch() with { CopyEnds = true };
    }

    private CopyChunkRead Fetch()
    {
        using var view = new SpreadView(source.Database.OpenView(), source.Database, source.Spread!.Value.Tables);
        return ChunkOf(view);
    }

    private CopyChunkRead ChunkOf(IReadView view) => dialect.ChunkOf(view, _place!, _replicas?.PlanFor(view.Catalog) ?? plan);
}
