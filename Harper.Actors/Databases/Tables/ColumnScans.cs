using Harper.Core;
using Harper.Core.Reading;

namespace Harper.Actors.Data;

/// <summary>
/// Opens the node's scans in blocks. It gives a large one that must read the store a second thread, and lets columns go that nobody has used for minutes.
/// </summary>
internal sealed class ColumnScans(long bytes, TimeProvider time)
{
    private const long MostBytes = 512L << 20;

    /// <summary>A scan gets help once it has read so many blocks from the store, which one with a LIMIT seldom does, and if so many rows are left.</summary>
    private const int BlocksBeforeHelp = 8, RowsForHelp = 50_000;

    private static readonly TimeSpan Idle = TimeSpan.FromMinutes(5);

    private RecalledColumns? _recalled;
    private int _isSweeping;
    private int _isHelping;

    public ColumnRoom Room { get; } = new(Math.Min(bytes, MostBytes));

    public IBlockCursor Open(TableStore store, Stretch rows, string[] attributes, Metrics.TableCounts? counts) =>
        new Helped(this, new ColumnScan(store, rows, attributes, Room, Room.NextTurn()), counts);

    /// <summary>Brings back the columns that the node had before its start, and from now on notes in the file which it has.</summary>
    public async Task RecallAsync(string file, Databases.IDatabaseDirectory databases)
    {
        await (_recalled = new RecalledColumns(file, Room, databases, time)).RecallAsync().ConfigureAwait(false);
        _ = SweepAsync();
    }

    private async Task SweepAsync()
    {
        while (!Room.IsEmpty && Interlocked.Exchange(ref _isSweeping, 1) == 0)
        {
            var turn = Room.NextTurn();
            await Task.Delay(Idle, time).ConfigureAwait(false);
            Room.ForgetUpTo(turn);
            _ = _recalled?.NoteAsync();
            Volatile.Write(ref _isSweeping, 0);
        }
    }

    /// <summary>The helper only leaves the blocks of the second half where the scan will find them, so it changes neither the order nor the answer.</summary>
    private sealed class Helped(ColumnScans scans, ColumnScan scan, Metrics.TableCounts? counts) : IBlockCursor
    {
        private readonly Lock _helping = new();
        private ColumnScan? _ahead;
        private byte[]? _half;
        private bool _hasAsked;

        public byte[]? Place => scan.Place;

        public ColumnBlock? Next()
        {
            if (_half is not null && scan.Place.AsSpan().SequenceCompareTo(_half) >= 0) EndHelp();
            if (!_hasAsked && !scan.IsOutOfRoom && Threshold.BlocksBeforeSecondCore.IsReached(scan.Stored, BlocksBeforeHelp)) AskForHelp();
            if (scan.Next() is not { } block) return null;
            counts?.Read(block.Rows, block.RecordBytes);
            return block;
        }

        public void Dispose()
        {
            EndHelp();
            scan.Dispose();
            // The sweep and the note outlive the request, and must not keep what the request has in its context.
            using (ExecutionContext.SuppressFlow())
            {
                _ = scans.SweepAsync();
                if (scan.Stored > 0) _ = scans._recalled?.NoteAsync();
            }
        }

        /// <summary>One scan of a node at a time has a helper.</summary>
        private void AskForHelp()
        {
            _hasAsked = true;
            if (Environment.ProcessorCount < 2 || scan.SecondHalf(RowsForHelp) is not { } ahead || Interlocked.Exchange(ref scans._isHelping, 1) != 0) return;
            (_ahead, _half) = (ahead, ahead.Place);
            ThreadPool.UnsafeQueueUserWorkItem(static helped => helped.Help(), this, preferLocal: false);
        }

        /// <summary>Reads a few blocks, and then queues behind the other work of the pool.</summary>
        private void Help()
        {
            for (var left = BlocksBeforeHelp; left > 0; left--)
                if (!TryReadAhead()) return;
            ThreadPool.UnsafeQueueUserWorkItem(static helped => helped.Help(), this, preferLocal: false);
        }

        private bool TryReadAhead()
        {
            lock (_helping)
            {
                try
                {
                    return _ahead is { IsOutOfRoom: false } ahead && ahead.Next() is not null;
                }
                catch (Exception)
                {
                    // The scan itself comes to the same rows, and reports what is wrong with them.
                    return false;
                }
            }
        }

        /// <summary>Waits for the block that the helper is reading, because its cursor must be closed before the snapshot.</summary>
        private void EndHelp()
        {
            if (_half is null) return;
            var ahead = Interlocked.Exchange(ref _ahead, null);
            lock (_helping) ahead!.Dispose();
            _half = null;
            Volatile.Write(ref scans._isHelping, 0);
        }
    }
}
