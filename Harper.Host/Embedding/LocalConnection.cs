using System.Buffers;
using System.IO.Pipelines;
using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json;
using System.Threading.Channels;
using Harper.Actors.Operations;
using Harper.Actors.Resources;
using Harper.Client;
using Harper.Core.Operations;
using Harper.Core.Positions;
using Harper.Core.Storage;
using Harper.Host.Http;
using Harper.Host.Http.ContentTypes;
using Harper.Host.Http.Rest;

namespace Harper.Host.Embedding;

/// <summary>Runs the operations of a client in this process, with the rights of one caller and the same answers as over HTTP.</summary>
/// <param name="spoolFolder">Where a long answer waits for a slow reader; null: the search waits, until its deadline.</param>
/// <param name="stopping">Ends the searches and subscriptions, whose views would keep the stores open.</param>
internal sealed class LocalConnection(OperationDispatcher dispatcher, Caller caller, string? spoolFolder = null, CancellationToken stopping = default)
    : IHarperConnection
{
    private const int WaitingEvents = 16;

    private static readonly PipeOptions Buffered = new(pauseWriterThreshold: 256 * 1024, resumeWriterThreshold: 128 * 1024, useSynchronizationContext: false);

    public async Task<Stream> RunAsync(ReadOnlyMemory<byte> operation, bool isRepeatable, CancellationToken cancellation)
    {
        var answer = await AnswerAsync(operation, cancellation).ConfigureAwait(false);
        if (answer.File is not null) throw new HarperException(406, "The answer of this operation is a file: ask for it on the operations port");
        if (answer.Stream is null) return Whole(answer);
        var pipe = new Pipe(Buffered);
        _ = Task.Run(() => FillAsync(pipe.Writer, answer, cancellation), CancellationToken.None);
        return pipe.Reader.AsStream();
    }

    public async IAsyncEnumerable<RawEvent> SubscribeAsync(ReadOnlyMemory<byte> search, string? after, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var answer = await AnswerAsync(search, cancellation).ConfigureAwait(false);
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellation, stopping);
        var events = (answer.Events ?? throw new HarperException(406, "Only searches have events"))(after, ended.Token);
        var waiting = Channel.CreateBounded<RawEvent>(WaitingEvents);
        var filling = Task.Run(() => FillAsync(waiting.Writer, events), CancellationToken.None);
        try
        {
            await foreach (var happened in waiting.Reader.ReadAllAsync(cancellation).ConfigureAwait(false)) yield return happened;
        }
        finally
        {
            await ended.CancelAsync().ConfigureAwait(false);
            await filling.ConfigureAwait(false);
        }
    }

    private async Task<OperationAnswer> AnswerAsync(ReadOnlyMemory<byte> operation, CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        if (stopping.IsCancellationRequested) throw new HarperException(503, "The node stops");
        var answer = await dispatcher.RunAsync(operation, caller, CallOrigin.Http, cancellation).ConfigureAwait(false);
        return answer.Status < 400 ? answer : throw HarperException.Of(answer.Status, Encoding.UTF8.GetString(Whole(answer).ToArray()));
    }

    /// <summary>Runs beside the subscriber, so that one who pauses holds neither a thread of the node nor, when the node stops, a view.</summary>
    private async Task FillAsync(ChannelWriter<RawEvent> waiting, IAsyncEnumerable<ResourceEvent> events)
    {
        try
        {
            await foreach (var happened in events.ConfigureAwait(false))
            {
                var json = new ArrayBufferWriter<byte>();
                if (happened.Write is { } write) EventStreams.Write(write, null, RestType.Json, json);
                var subscriber = happened.For!;
                subscriber.Sends(json.Capacity);
                await subscriber.UntilEndedAsync(waiting.WriteAsync(new RawEvent(happened.Id, json.WrittenMemory), subscriber.Ended)).ConfigureAwait(false);
            }
            waiting.Complete();
        }
        catch (Exception failure)
        {
            waiting.Complete(ForClient(failure) ?? failure);
        }
    }

    /// <summary>A failure reaches the reader through the pipe. A reader that leaves ends the search at its next write.</summary>
    private async Task FillAsync(PipeWriter pipe, OperationAnswer answer, CancellationToken cancellation)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellation, stopping);
        try
        {
            await AnswerWriter.StreamAsync(new WatchedPipe(pipe).AsStream(leaveOpen: true), answer, AnswerType.Json, spoolFolder, ended.Token).ConfigureAwait(false);
            await pipe.CompleteAsync().ConfigureAwait(false);
        }
        catch (Exception failure)
        {
            await pipe.CompleteAsync(ForClient(failure) ?? failure).ConfigureAwait(false);
        }
    }

    private HarperException? ForClient(Exception failure) => failure switch
    {
        _ when stopping.IsCancellationRequested => new HarperException(503, "The node stops", failure),
        OperationError error => new HarperException(error.Status, error.Message),
        StoreException unreadable => new HarperException(503, ReplicaErrors.Unreadable(unreadable).Message, failure),
        IdleReaderException => new HarperException(HarperException.NoAnswer, failure.Message),
        _ => null,
    };

    private static MemoryStream Whole(OperationAnswer answer)
    {
        var body = new MemoryStream();
        using (var json = new Utf8JsonWriter(body, RestType.Json.Options)) answer.Write(json);
        body.Position = 0;
        return body;
    }

    /// <summary>Fails once the reader has left. A plain pipe would go on taking bytes, and drop them.</summary>
    private sealed class WatchedPipe(PipeWriter pipe) : PipeWriter
    {
        public override async ValueTask<FlushResult> FlushAsync(CancellationToken cancellationToken = default) =>
            await pipe.FlushAsync(cancellationToken).ConfigureAwait(false) is { IsCompleted: false } flushed ? flushed : throw new IOException("The reader has left");

        public override void Advance(int bytes) => pipe.Advance(bytes);

        public override Memory<byte> GetMemory(int sizeHint = 0) => pipe.GetMemory(sizeHint);

        public override Span<byte> GetSpan(int sizeHint = 0) => pipe.GetSpan(sizeHint);

        public override void CancelPendingFlush() => pipe.CancelPendingFlush();

        public override void Complete(Exception? exception = null) => pipe.Complete(exception);
    }
}
