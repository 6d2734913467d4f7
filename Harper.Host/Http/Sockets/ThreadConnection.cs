using System.Buffers;
using System.IO.Pipelines;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;

namespace Harper.Host.Http.Sockets;

/// <summary>
/// A connection that a thread of its own reads. The kernel wakes that thread directly, and it runs the request up to its first wait: for a read by key, or a
/// write to an idle database, up to the sent answer. Answers are sent by whichever thread makes them, and a full socket blocks none.
/// </summary>
internal sealed class ThreadConnection : DefaultConnectionContext
{
    private const int SmallRead = 4 << 10;
    private const int LargeRead = 64 << 10;

    private static readonly PipeOptions Requests = Inline(pauseAt: 1 << 20);
    private static readonly PipeOptions Answers = Inline(pauseAt: 64 << 10);

    private readonly Socket _socket;
    private readonly Pipe _input = new(Requests);
    private readonly Pipe _output = new(Answers);
    private readonly CancellationTokenSource _closed = new();
    private readonly TaskCompletionSource _received = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly List<ArraySegment<byte>> _pieces = [];
    private readonly Task _sent;
    private Exception? _reason;

    /// <summary>Until the socket is full for the first time, all that was flushed has been sent.</summary>
    private volatile bool _wasFull;

    public ThreadConnection(Socket socket, ConnectionThreads threads)
    {
        _socket = socket;
        socket.Blocking = false;
        (LocalEndPoint, RemoteEndPoint, ConnectionClosed) = (socket.LocalEndPoint, socket.RemoteEndPoint, _closed.Token);
        Transport = new DuplexPipe(_input.Reader, _output.Writer);
        threads.Run(Receive);
        _sent = SendAsync();
    }

    public PipeWriter Output => _output.Writer;

    /// <summary>Sends bytes behind those that were flushed, without the pipe. Returns how many the socket took; the rest must go to <see cref="Output"/>.</summary>
    public int SendAtOnce(ReadOnlySpan<byte> bytes)
    {
        try
        {
            return _wasFull ? 0 : _socket.Send(bytes, SocketFlags.None, out _);
        }
        catch (ObjectDisposedException)
        {
            return 0;
        }
    }

    /// <summary>Resets the connection, so that the client cannot take half an answer for a whole one.</summary>
    public override void Abort(ConnectionAbortedException abortReason)
    {
        if (Interlocked.CompareExchange(ref _reason, abortReason, null) is null) _socket.Close(timeout: 0);
        _output.Reader.CancelPendingRead();
    }

    public override async ValueTask DisposeAsync()
    {
        await _input.Reader.CompleteAsync().ConfigureAwait(false);
        await _output.Writer.CompleteAsync().ConfigureAwait(false);
        await Task.WhenAll(_sent, _received.Task).ConfigureAwait(false);
        _socket.Dispose();
        _closed.Dispose();
        await base.DisposeAsync().ConfigureAwait(false);
    }

    private static PipeOptions Inline(int pauseAt) => new(null, PipeScheduler.Inline, PipeScheduler.Inline, pauseAt, pauseAt / 2, useSynchronizationContext: false);

    private void Receive()
    {
        Exception? broken = null;
        try
        {
            Read();
        }
        catch (Exception failure)
        {
            broken = new ConnectionResetException(failure.Message, failure);
        }

        _input.Writer.Complete(Volatile.Read(ref _reason) ?? broken);
        _closed.CancelAsync().ContinueWith(_ => _received.SetResult(), TaskScheduler.Default);
    }

    private void Read()
    {
        var wanted = SmallRead;
        while (true)
        {
            _socket.Poll(-1, SelectMode.SelectRead);
            var room = _input.Writer.GetSpan(wanted);
            var count = _socket.Receive(room, SocketFlags.None, out var error);
            if (error == SocketError.WouldBlock) continue;
            if (error != SocketError.Success) throw new SocketException((int)error);
            if (count == 0) return;
            wanted = count == room.Length ? LargeRead : SmallRead;
            _input.Writer.Advance(count);

            // The request runs within this call.
            var flush = _input.Writer.FlushAsync();
            var flushed = flush.IsCompleted ? flush.Result : flush.AsTask().GetAwaiter().GetResult();
            if (flushed.IsCompleted || flushed.IsCanceled) return;
        }
    }

    private async Task SendAsync()
    {
        try
        {
            while (await _output.Reader.ReadAsync().ConfigureAwait(false) is { IsCanceled: false } read)
            {
                for (var rest = read.Buffer; !rest.IsEmpty;)
                {
                    var sending = SendAsync(rest);
                    if (!sending.IsCompleted) _wasFull = true;
                    rest = rest.Slice(await sending.ConfigureAwait(false));
                }

                _output.Reader.AdvanceTo(read.Buffer.End);
                if (read.IsCompleted) break;
            }

            // This also wakes the reading thread.
            if (Interlocked.CompareExchange(ref _reason, new ConnectionAbortedException("The last answer was sent."), null) is null) _socket.Shutdown(SocketShutdown.Both);
        }
        catch (Exception failure)
        {
            Abort(new ConnectionAbortedException("The client takes no more.", failure));
        }

        await _output.Reader.CompleteAsync().ConfigureAwait(false);
        _input.Writer.CancelPendingFlush();
    }

    private ValueTask<int> SendAsync(ReadOnlySequence<byte> bytes)
    {
        if (bytes.IsSingleSegment) return _socket.SendAsync(bytes.First);
        _pieces.Clear();
        foreach (var piece in bytes) _pieces.Add(System.Runtime.InteropServices.MemoryMarshal.TryGetArray(piece, out var array) ? array : piece.ToArray());
        return new ValueTask<int>(_socket.SendAsync(_pieces));
    }
}
