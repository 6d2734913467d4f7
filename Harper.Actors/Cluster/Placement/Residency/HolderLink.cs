using System.Collections.Concurrent;
using Harper.Actors.Peers;
using Harper.Actors.Transport;
using Harper.Core.Identity;
using Harper.Core.Operations;
using Harper.Core.Wire;
using Harper.Core.Wire.Control;
using Harper.Core.Wire.Dictionaries;

namespace Harper.Actors.Residency;

/// <summary>
/// The socket on which this node asks one peer about spread tables. It is dialled on first use and carries many questions at once, so that a read waits neither
/// for a handshake nor behind the stream of changes. Safe for any thread.
/// </summary>
/// <param name="newReader">Makes what finds the answers among the frames of one socket.</param>
/// <param name="opened">Gives each socket its actor.</param>
internal sealed class HolderLink<T>(NodeName peer, Func<Task<IPeerSocket>> dial, Func<Func<ControlFrame, PeerReply<T>?>> newReader, Action<OwnedSocket> opened)
{
    private const int MostQuestions = 10_000;

    private readonly Lock _dialling = new();
    private Task<Line>? _line;
    private long _ids;
    private int _open;
    private volatile string? _failure;

    /// <summary>Why the last question got no answer; null: it got one.</summary>
    public string? Failure => _failure;

    /// <summary>The socket is open, and the last question got an answer.</summary>
    public bool IsSound => _failure is null && _line is { IsCompletedSuccessfully: true, Result.Socket.Ended.IsCompleted: false };

    public bool IsIdle => Volatile.Read(ref _open) == 0;

    /// <param name="question">Makes the frame for an id.</param>
    public async Task<T?> AskAsync(Func<long, ControlFrame> question, TimeSpan patience, CancellationToken cancellation)
    {
        using var late = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        late.CancelAfter(patience);
        var id = Interlocked.Increment(ref _ids);
        Line? line = null;
        try
        {
            if (Interlocked.Increment(ref _open) > MostQuestions) throw new OperationError(503, $"{MostQuestions} questions wait for it already");
            line = await LineAsync().WaitAsync(late.Token).ConfigureAwait(false);
            var answer = line.Waiting[id] = new TaskCompletionSource<PeerReply<T>?>(TaskCreationOptions.RunContinuationsAsynchronously);
            await line.Socket.SendAsync(ControlFrameCodec.Encode(question(id)), late.Token).ConfigureAwait(false);
            var response = await answer.Task.WaitAsync(late.Token).ConfigureAwait(false) ?? throw Failed("the connection has ended");
            _failure = null;
            return response.Error is { } error ? throw new OperationError(502, error) : response.Value;
        }
        catch (PeerTransportException failure)
        {
            throw Failed(failure.Message);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            throw Failed("no answer in time");
        }
        finally
        {
            Interlocked.Decrement(ref _open);
            line?.Waiting.TryRemove(id, out _);
        }
    }

    public void Close() => _line?.ContinueWith(
        line => line.Result.Socket.CloseAsync(new PeerClose(PeerClose.Normal, "")), CancellationToken.None, TaskContinuationOptions.OnlyOnRanToCompletion, TaskScheduler.Default);

    private OperationError Failed(string reason) => new(502, _failure = reason);

    private Task<Line> LineAsync()
    {
        lock (_dialling)
        {
            var isUsable = _line is { IsCompleted: false }
                or { IsCompletedSuccessfully: true, Result.Socket: { Ended.IsCompleted: false, IsSuperseded: false } };
            return isUsable ? _line! : _line = Task.Run(OpenAsync);
        }
    }

    private async Task<Line> OpenAsync()
    {
        var line = new Line(await dial().ConfigureAwait(false), new());
        line.Socket.Identified();
        opened(new OwnedSocket("asking", peer.Value, line.Socket)
        {
            Reading = ReadAsync(line),
            Figures = () => [new("asked", Interlocked.Read(ref _ids)), new("waiting", line.Waiting.Count)],
        });
        return line;
    }

    private async Task ReadAsync(Line line)
    {
        try
        {
            var read = newReader();
            while (await line.Socket.ReceiveAsync(CancellationToken.None).ConfigureAwait(false) is { } message)
            {
                if (read(ControlFrameCodec.Decode(message.Span, FrameLimits.Default)) is { } response)
                    line.Waiting.GetValueOrDefault(response.RequestId)?.TrySetResult(response);
            }
        }
        catch (Exception failure) when (failure is FrameError or PeerTransportException)
        {
            _failure = failure.Message;
        }
        finally
        {
            await line.Socket.DisposeAsync().ConfigureAwait(false);
            foreach (var waiting in line.Waiting.Values) waiting.TrySetResult(null);
        }
    }

    private sealed record Line(IPeerSocket Socket, ConcurrentDictionary<long, TaskCompletionSource<PeerReply<T>?>> Waiting);
}
