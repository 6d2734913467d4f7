using System.Buffers;
using System.Diagnostics;
using System.IO.Pipelines;
using System.Text;
using Harper.Actors.Callers;
using Harper.Actors.Commit;
using Harper.Actors.Operations;
using Harper.Actors.Operations.Prepared;
using Harper.Core.Callers;
using Harper.Host.Http.Sockets;
using Harper.Host.Security;
using Microsoft.AspNetCore.Connections;

namespace Harper.Host.Http.ShortWay;

/// <summary>
/// The short way of a request. It stands between a connection and Kestrel, and while Kestrel waits for the next request, it answers those that repeat an
/// earlier one with other keys or records. Kestrel gets every other request untouched, and thinks that the connection was idle meanwhile.
/// </summary>
internal sealed class RepeatedRequests : PipeReader, IDisposable
{
    /// <summary>A client of the data port reads and writes several tables over one connection, each with a head of its own.</summary>
    private const int MostHeads = 8;

    private readonly ConnectionContext _connection;
    private readonly PipeReader _input;
    private readonly PipeWriter _output;
    private readonly byte[] _keepAlive;

    /// <summary>Null: answers need <see cref="_output"/>, for example to be encrypted.</summary>
    private readonly ThreadConnection? _plain;

    /// <summary>The oldest first.</summary>
    private readonly List<RequestHead> _heads = [];

    private RequestHead? _head;
    private ShortAnswer? _answer;
    private bool _isBetweenRequests;

    /// <summary>Whether Kestrel's present request has <see cref="_head"/>, as an earlier one had.</summary>
    private bool _isRepeated;

    private RepeatedRequests(ConnectionContext connection, byte[] keepAlive)
    {
        (_connection, _input, _output, _keepAlive) = (connection, connection.Transport.Input, connection.Transport.Output, keepAlive);
        _plain = connection is ThreadConnection own && own.Output == _output ? own : null;
    }

    /// <param name="keepAlive">The header <c>Keep-Alive</c> of the listener, after a line end.</param>
    public static async Task ServeAsync(ConnectionContext connection, ConnectionDelegate kestrel, byte[] keepAlive)
    {
        var transport = connection.Transport;
        using var requests = new RepeatedRequests(connection, keepAlive);
        connection.Features.Set(requests);
        connection.Transport = new DuplexPipe(requests, transport.Output);
        try
        {
            await kestrel(connection).ConfigureAwait(false);
        }
        finally
        {
            connection.Transport = transport;
        }
    }

    /// <summary>Called first in each request that Kestrel has read. True: it has the same head as an earlier one, and may be prepared.</summary>
    public bool BeginOperation()
    {
        (var isRepeated, _isRepeated) = (_isRepeated, false);
        return isRepeated;
    }

    /// <summary>Called when a body of a stated length was read to its end, so that the next byte begins a request.</summary>
    public void EndOperation() => _isBetweenRequests = true;

    /// <summary>The operations that are prepared for the repeated head.</summary>
    public PreparedRequests PreparedFor(RecentLogIn logIn) =>
        _head!.Prepared?.LogIn == logIn ? _head.Prepared : _head.Prepared = new PreparedRequests(logIn);

    public override ValueTask<ReadResult> ReadAsync(CancellationToken cancellationToken = default)
    {
        if (!_isBetweenRequests) return _input.ReadAsync(cancellationToken);
        _isBetweenRequests = false;
        return AnswerRepeatedAsync(cancellationToken);
    }

    public override bool TryRead(out ReadResult result)
    {
        _isBetweenRequests = false;
        return _input.TryRead(out result);
    }

    public override void AdvanceTo(SequencePosition consumed) => _input.AdvanceTo(consumed);

    public override void AdvanceTo(SequencePosition consumed, SequencePosition examined) => _input.AdvanceTo(consumed, examined);

    public override void CancelPendingRead() => _input.CancelPendingRead();

    public override void Complete(Exception? exception = null) => _input.Complete(exception);

    public void Dispose() => _answer?.Dispose();

    private void LetLargeAnswerGo()
    {
        if (_answer is not { IsLarge: true }) return;
        _answer.Dispose();
        _answer = null;
    }

    /// <summary>Answers requests until one needs Kestrel, or Kestrel cancels the read because the node stops or the connection was idle for too long.</summary>
    private async ValueTask<ReadResult> AnswerRepeatedAsync(CancellationToken cancellation)
    {
        try
        {
            for (PreparedRequest? waitedFor = null; ;)
            {
                var read = await _input.ReadAsync(cancellation).ConfigureAwait(false);
                if (read.IsCanceled || read.IsCompleted) return read;
                var bytes = read.Buffer.First;
                if (!HasKnownHead(read.Buffer, out var parts) || _head!.Prepared is not { } prepared) return read;
                var body = parts.Body;
                if (read.Buffer.Length < body.End.Value)
                {
                    _input.AdvanceTo(read.Buffer.Start, read.Buffer.End);
                    continue;
                }

                if (bytes.Length < body.End.Value) bytes = read.Buffer.Slice(0, body.End.Value).ToArray();
                var key = Encoding.ASCII.GetString(bytes.Span[parts.Key]);
                if (prepared.Find(key, bytes[body], out var list) is not { } request) return read;

                // If this request needs Kestrel after all, preparing it again would not help.
                _isRepeated = false;

                // A quick client's next write is there when the writer has sent the answer. The writer queues that one, and does nothing else.
                if (WritersTurn.IsCurrent && !ReferenceEquals(request, waitedFor)) await Task.Yield();
                if (!TryEnter(request, bytes.Span, parts, out var brought, out var named)) return read;
                (request.Operation as PreparedWrite)?.Named = named?.Id;
                var record = request.Operation as PreparedRecord;
                record?.Key = key;
                var started = Stopwatch.GetTimestamp();
                OperationAnswer? refusal = null;
                try
                {
                    using var underWay = request.Counts.Begin();
                    AnswerFirst.Begin();
                    var running = request.Operation.TryRunAsync(list, (_answer ??= new ShortAnswer()).Begin());
                    waitedFor = running.IsCompleted ? null : request;
                    if (waitedFor is not null) AnswerFirst.End();
                    if (!await running.ConfigureAwait(false))
                    {
                        if (named is not null) request.Ledger!.End(named, WriteOutcomeKind.Untouched, null);
                        return read;
                    }
                }
                catch (Exception failure)
                {
                    refusal = request.AnswerTo(failure);
                }

                var outcome = EndBody(request, named, refusal);
                _input.AdvanceTo(read.Buffer.GetPosition(body.End.Value));
                request.Counts.Add(request.Name, request.Method, refusal?.Status ?? record?.Answered.Status ?? 200, started);
                var session = request.Sessions.Issue(brought, request.Scope).Utf8;
                var sending = SendAsync(_answer!.End(started, refusal, record, _keepAlive, session, outcome));
                AnswerFirst.End();
                await sending.ConfigureAwait(false);
                LetLargeAnswerGo();
            }
        }
        finally
        {
            AnswerFirst.End();
            LetLargeAnswerGo();
            if (WritersTurn.IsCurrent) await Task.Yield();
        }
    }

    /// <summary>False: the request must wait for its session, be refused, or get an earlier answer, all of which the long way does.</summary>
    private bool TryEnter(PreparedRequest request, ReadOnlySpan<byte> bytes, in RequestParts parts, out SessionToken? brought, out RequestLedger.Entry? named)
    {
        (brought, named) = (null, null);
        if (bytes[parts.Session] is { IsEmpty: false } token && ((brought = SessionToken.Parse(token)) is null || !request.Sessions.IsMet(brought)))
            return false;
        return bytes[parts.Name].IsEmpty || (RequestId.Parse(bytes[parts.Name]) is { } id && RequestLedger.IsFresh(id)
            && (named = request.Ledger?.TryBegin(id.For(_head!.Prepared!.LogIn.Caller.User, bytes[parts.Body]))) is not null);
    }

    /// <summary>Keeps the answer of a named write for its repeats.</summary>
    private WriteOutcomeKind EndBody(PreparedRequest request, RequestLedger.Entry? named, OperationAnswer? refusal)
    {
        var answer = (_answer ??= new ShortAnswer()).EndBody(refusal);
        if (named is null) return WriteOutcomeKind.Ran;
        var outcome = refusal is null ? WriteOutcomeKind.Ran : RepeatRules.OutcomeOf(refusal.Status, refusal.Case);
        request.Ledger!.End(named, outcome, new KeptAnswer(refusal?.Status ?? 200, answer.ToArray()));
        return outcome;
    }

    /// <summary>A head that is not known takes the place of the oldest one.</summary>
    private bool HasKnownHead(in ReadOnlySequence<byte> buffer, out RequestParts parts)
    {
        parts = default;
        var request = buffer.IsSingleSegment ? buffer.FirstSpan : buffer.Slice(0, Math.Min(buffer.Length, RequestHead.MostBytes)).ToArray();
        if (_head?.Fits(request, out parts) == true) return _isRepeated = true;
        foreach (var head in _heads)
        {
            if (head == _head || !head.Fits(request, out parts)) continue;
            _head = head;
            return _isRepeated = true;
        }

        if ((_head = RequestHead.Of(request)) is not null) _heads.Add(_head);
        if (_heads.Count > MostHeads) _heads.RemoveAt(0);
        return _isRepeated = false;
    }

    private Task SendAsync(ReadOnlySpan<byte> answer)
    {
        var rest = answer[(_plain?.SendAtOnce(answer) ?? 0)..];
        if (rest.IsEmpty) return Task.CompletedTask;
        _output.Write(rest);
        return FlushAsync();
    }

    private async Task FlushAsync()
    {
        var flushing = _output.FlushAsync();
        using var impatience = flushing.IsCompleted ? null : new Timer(_ => _connection.Abort(), null, AnswerWriter.Patience, Timeout.InfiniteTimeSpan);
        if (await flushing.ConfigureAwait(false) is { IsCompleted: true } or { IsCanceled: true }) throw new ConnectionResetException("The client takes no more answers.");
    }
}
