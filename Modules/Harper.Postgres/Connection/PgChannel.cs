using System.Buffers;
using System.Buffers.Binary;
using System.IO.Pipelines;
using Harper.Core.Memory;
using Harper.Core.Operations;
using Harper.Core.Postgres;

namespace Harper.Actors.Postgres;

/// <summary>The messages of one connection in both directions, within their limits of size and time. A lost connection is an IOException.</summary>
internal sealed class PgChannel(IDuplexPipe pipe, PgLimits limits, MemoryBudget memory) : IDisposable
{
    private static readonly TimeSpan LastWords = TimeSpan.FromMilliseconds(500);

    private readonly byte[] _head = new byte[5];
    private readonly MemoryLease _lease = new(memory);

    public PgReplies Replies { get; } = new();

    public int MaxBytes { get; set; } = PgLimits.GreetingBytes;

    /// <summary>Ends every wait for the client.</summary>
    public CancellationToken Ending { get; set; }

    /// <param name="patience">For the beginning of the message.</param>
    /// <param name="hasKind">Only the first messages of a connection have none.</param>
    /// <param name="leaving">Ends the wait for that beginning.</param>
    public async ValueTask<PgMessage> ReadAsync(TimeSpan patience, bool hasKind = true, CancellationToken leaving = default)
    {
        _lease.Dispose();
        await FillAsync(_head.AsMemory(hasKind ? 0 : 1), patience, leaving).ConfigureAwait(false);
        var length = BinaryPrimitives.ReadUInt32BigEndian(_head.AsSpan(1)) - 4;
        if (length > MaxBytes) throw new PgFarewell("08P01", $"invalid message length: a message has at most {MaxBytes >> 10} KiB here");
        try
        {
            _lease.Need(length);
        }
        catch (OperationError refusal)
        {
            throw new PgFarewell("53200", refusal.Message);
        }

        var body = new byte[length];
        await FillAsync(body, patience < limits.Holding ? patience : limits.Holding, default).ConfigureAwait(false);
        return new PgMessage((char)_head[0], body);
    }

    public ValueTask FlushAsync() => FlushAsync(limits.Holding, Ending);

    public async Task EndAsync(OperationError reason)
    {
        Replies.Error(reason, "", isFatal: true);
        await FlushAsync(LastWords, default).AsTask().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    public void Dispose() => _lease.Dispose();

    private async ValueTask FlushAsync(TimeSpan patience, CancellationToken ending)
    {
        using var late = CancellationTokenSource.CreateLinkedTokenSource(ending);
        try
        {
            pipe.Output.Write(Replies.Written.Span);
            Replies.Clear();
            var flushing = pipe.Output.FlushAsync(late.Token);
            if (!flushing.IsCompleted) late.CancelAfter(patience);
            if ((await flushing.ConfigureAwait(false)).IsCompleted) throw new EndOfStreamException();
        }
        catch (OperationCanceledException)
        {
            throw new IOException("The client does not read.");
        }
    }

    private async ValueTask FillAsync(Memory<byte> into, TimeSpan patience, CancellationToken leaving)
    {
        CancellationTokenSource? late = null;
        try
        {
            while (!into.IsEmpty)
            {
                if (!pipe.Input.TryRead(out var read))
                {
                    if (late is null) (late = CancellationTokenSource.CreateLinkedTokenSource(Ending, leaving)).CancelAfter(patience);
                    read = await pipe.Input.ReadAsync(late.Token).ConfigureAwait(false);
                }

                var taken = read.Buffer.Slice(0, Math.Min(into.Length, read.Buffer.Length));
                taken.CopyTo(into.Span);
                into = into[(int)taken.Length..];
                pipe.Input.AdvanceTo(taken.End);
                if (read.IsCompleted && !into.IsEmpty) throw new EndOfStreamException();
            }
        }
        catch (OperationCanceledException)
        {
            throw Ending.IsCancellationRequested || leaving.IsCancellationRequested ? PgConversation.SentAway()
                : late?.IsCancellationRequested == true ? new PgFarewell("57P05", $"terminating connection after {patience.TotalSeconds} s of silence")
                : new EndOfStreamException();
        }
        finally
        {
            late?.Dispose();
        }
    }
}
