using System.Collections.Concurrent;
using System.Diagnostics;
using Harper.Actors.Transport;
using Harper.Core.Consensus;

namespace Harper.Actors.Consensus;

/// <summary>The side of a socket between two voters that has dialled. It makes many calls at once, which an <see cref="AnsweringLine"/> answers.</summary>
internal sealed class VoterLine
{
    private readonly IPeerSocket _socket;
    private readonly ConcurrentDictionary<int, (VoterCall Call, TaskCompletionSource<Unpacker> Answer)> _calls = new();
    private int _numbers, _open;
    private long _heardAt, _silentSince;
    private volatile string? _end;
    private volatile bool _takesNoRequests;

    public VoterLine(IPeerSocket socket)
    {
        _socket = socket;
        _ = ReadAnswersAsync();
    }

    /// <summary>Why the socket has ended; null: it has not.</summary>
    public string? End => _end;

    /// <inheritdoc cref="IPeerSocket.IsSuperseded"/>
    public bool IsSuperseded => _socket.IsSuperseded;

    /// <summary>For how long nothing has come since a call was given up; null: the other side answers.</summary>
    public TimeSpan? Silence => Volatile.Read(ref _silentSince) is var since && since > Volatile.Read(ref _heardAt) ? Stopwatch.GetElapsedTime(since) : null;

    /// <param name="bytes">About how much <paramref name="write"/> writes.</param>
    public async Task<Unpacker> CallAsync(VoterCall call, int bytes, Func<Packer, Packer> write, TimeSpan patience, CancellationToken cancellation)
    {
        var (number, began) = (Interlocked.Increment(ref _numbers), Stopwatch.GetTimestamp());
        var message = write(new Packer(bytes + 128).Byte((byte)call).Int(number)).Packed;
        // What follows the answer to entries is short, and every decision waits for it, so the thread that reads the socket does it.
        var options = call == VoterCall.Append ? TaskCreationOptions.None : TaskCreationOptions.RunContinuationsAsynchronously;
        var answer = new TaskCompletionSource<Unpacker>(options);
        _calls[number] = (call, answer);
        var others = Interlocked.Increment(ref _open) - 1;
        try
        {
            if (_end is { } end) throw new VoterLinkException(end);
            if (_takesNoRequests && AnsweringLine.IsRequest(call)) throw new VoterLinkException(AnsweringLine.Stops);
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
        foreach (var (_, answer) in _calls.Values) answer.TrySetException(new VoterLinkException(_end, mayHaveArrived: true));
        _ = _socket.DisposeAsync().AsTask();
    }

    private void RefuseRequests()
    {
        _takesNoRequests = true;
        foreach (var (call, answer) in _calls.Values)
            if (AnsweringLine.IsRequest(call)) answer.TrySetException(new VoterLinkException(AnsweringLine.Stops));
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
                if (kind == VoterAnswer.Farewell) RefuseRequests();
                if (!_calls.TryGetValue(from.Int(), out var open)) continue;
                if (kind == VoterAnswer.Done) open.Answer.TrySetResult(from);
                else open.Answer.TrySetException(new VoterLinkException(from.Text(), mayHaveArrived: kind != VoterAnswer.Refused));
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
