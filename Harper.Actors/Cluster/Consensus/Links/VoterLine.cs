using System.Collections.Concurrent;
using System.Diagnostics;
using Harper.Actors.Transport;
using Harper.Core.Consensus;

namespace Harper.Actors.Consensus;

/// <summary>One socket between two voters. The side that dialled calls, many calls at once, and the other answers in any order.</summary>
internal sealed class VoterLine
{
    private const int MostAnswersAtOnce = 8192;

    private readonly IPeerSocket _socket;
    private readonly ConcurrentDictionary<int, TaskCompletionSource<Unpacker>> _calls = new();
    private int _numbers, _open;
    private long _heardAt, _silentSince;
    private volatile string? _end;

    public VoterLine(IPeerSocket socket)
    {
        _socket = socket;
        _ = ReadAnswersAsync();
    }

    /// <summary>Why the socket has ended; null: it has not.</summary>
    public string? End => _end;

    /// <summary>For how long nothing has come since a call was given up; null: the other side answers.</summary>
    public TimeSpan? Silence => Volatile.Read(ref _silentSince) is var since && since > Volatile.Read(ref _heardAt) ? Stopwatch.GetElapsedTime(since) : null;

    /// <summary>Answers the calls on an accepted socket until it ends.</summary>
    public static async Task ServeAsync(IPeerSocket socket, Func<VoterCall, Unpacker, Packer, Task> answer)
    {
        var room = new SemaphoreSlim(MostAnswersAtOnce);
        while (await socket.ReceiveAsync(CancellationToken.None).ConfigureAwait(false) is { Length: >= 5 } message)
        {
            await room.WaitAsync().ConfigureAwait(false);
            _ = AnswerAsync(new Unpacker(message.ToArray()));
        }

        await socket.CloseAsync(new PeerClose(PeerClose.ProtocolError, "undecodable message")).ConfigureAwait(false);

        async Task AnswerAsync(Unpacker from)
        {
            var (call, number) = ((VoterCall)from.Byte(), from.Int());
            var to = new Packer().Byte((byte)VoterAnswer.Done).Int(number);
            try
            {
                await answer(call, from, to).ConfigureAwait(false);
            }
            catch (Exception failure) when (failure is not OutOfMemoryException)
            {
                to = new Packer().Byte((byte)(failure is VoterLinkException { MayHaveArrived: false } ? VoterAnswer.Refused : VoterAnswer.Failed))
                    .Int(number).Text(failure.Message);
            }

            try
            {
                var others = MostAnswersAtOnce - room.CurrentCount - 1;
                await socket.SendAsync(to.Packed, CancellationToken.None, more: call == VoterCall.Ask && others > 1).ConfigureAwait(false);
            }
            catch (Exception failure) when (failure is PeerTransportException or ArgumentException)
            {
                await socket.CloseAsync(new PeerClose(PeerClose.Transient, failure.Message)).ConfigureAwait(false);
            }
            finally
            {
                room.Release();
            }
        }
    }

    /// <param name="bytes">About how much <paramref name="write"/> writes.</param>
    public async Task<Unpacker> CallAsync(VoterCall call, int bytes, Func<Packer, Packer> write, TimeSpan patience, CancellationToken cancellation)
    {
        var (number, began) = (Interlocked.Increment(ref _numbers), Stopwatch.GetTimestamp());
        var message = write(new Packer(bytes + 128).Byte((byte)call).Int(number)).Packed;
        // What follows the answer to entries is short, and every decision waits for it, so the thread that reads the socket does it.
        var answer = _calls[number] = new(call == VoterCall.Append ? TaskCreationOptions.None : TaskCreationOptions.RunContinuationsAsynchronously);
        var others = Interlocked.Increment(ref _open) - 1;
        try
        {
            if (_end is { } end) throw new VoterLinkException(end);
            var sending = _socket.SendAsync(message, cancellation, more: call == VoterCall.Ask && others > 1).AsTask();
            await sending.WaitAsync(patience, cancellation).ConfigureAwait(false);
            return await answer.Task.WaitAsync(patience, cancellation).ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is PeerTransportException or ArgumentException)
        {
            throw new VoterLinkException(failure.Message);
        }
        catch (TimeoutException)
        {
            if (Volatile.Read(ref _heardAt) < began && Silence is null) Volatile.Write(ref _silentSince, Stopwatch.GetTimestamp());
            throw new VoterLinkException($"no answer within {patience.TotalSeconds:0.#} s", mayHaveArrived: true);
        }
        finally
        {
            Interlocked.Decrement(ref _open);
            _calls.TryRemove(number, out _);
        }
    }

    /// <summary>Cuts the connection without a word, since the other side may not read.</summary>
    public void Cut(string reason)
    {
        _end ??= reason;
        foreach (var call in _calls.Values) call.TrySetException(new VoterLinkException(_end, mayHaveArrived: true));
        _ = _socket.DisposeAsync().AsTask();
    }

    private async Task ReadAnswersAsync()
    {
        try
        {
            while (await _socket.ReceiveAsync(CancellationToken.None).ConfigureAwait(false) is { } message)
            {
                Volatile.Write(ref _heardAt, Stopwatch.GetTimestamp());
                var from = new Unpacker(message.ToArray());
                var kind = (VoterAnswer)from.Byte();
                if (!_calls.TryGetValue(from.Int(), out var call)) continue;
                if (kind == VoterAnswer.Done) call.TrySetResult(from);
                else call.TrySetException(new VoterLinkException(from.Text(), mayHaveArrived: kind != VoterAnswer.Refused));
            }

            var close = await _socket.Ended.ConfigureAwait(false);
            Cut(close.Reason.Length > 0 ? $"the connection ended: {close.Reason}" : "the connection ended");
        }
        catch (InvalidDataException)
        {
            Cut("it sent something unreadable");
        }
    }
}
