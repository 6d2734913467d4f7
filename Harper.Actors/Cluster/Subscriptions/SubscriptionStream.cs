using System.Diagnostics;
using Akka;
using Akka.Streams;
using Akka.Streams.Dsl;
using Harper.Actors.Peers.Links;
using Harper.Actors.Transport;
using Harper.Core.Wire.Control;

namespace Harper.Actors.Subscriptions;

/// <summary>Where the messages of a subscription go, and what hears of its progress.</summary>
/// <param name="Listens">Returns when the peer takes what is sent to it; null: there is no need to wait.</param>
internal sealed record SubscriptionSending(IPeerSocket Socket, CreditGate Credit, Func<ValueTask>? Listens, SubscriptionProgress Progress, Action CopySent)
{
    public OutgoingLink? Link { get; init; }
}

/// <summary>
/// ⑤ The stream of one subscription, from the log to the socket. The socket pulls it piece by piece, so that no more than two pieces are in memory however slow
/// the peer is.
/// </summary>
internal static class SubscriptionStream
{
    public static IRunnableGraph<(UniqueKillSwitch Switch, Task Done)> Create(
        SubscriptionPump pump, SubscriptionSending sending, CancellationToken cancellation) =>
        Pieces(pump, cancellation)
            .ViaMaterialized(KillSwitches.Single<SubscriptionBatch>(), Keep.Right)
            .SelectAsync(1, batch => SendAsync(batch, sending, cancellation)).Named("send")
            .ToMaterialized(Sink.Ignore<NotUsed>(), Keep.Both)
            .MapMaterializedValue(pair => (pair.Item1, (Task)pair.Item2))
            .WithAttributes(ActorAttributes.CreateDispatcher("harper.dispatchers.storage"));

    private static Source<SubscriptionBatch, NotUsed> Pieces(SubscriptionPump pump, CancellationToken cancellation) =>
        Source.FromGraph(new LogBell(pump, cancellation)).Named("log-bell")
            .Select(pulled => pulled.Read()).Named("read-and-encode");

    private static async Task<NotUsed> SendAsync(SubscriptionBatch batch, SubscriptionSending sending, CancellationToken cancellation)
    {
        var progress = sending.Progress;
        if (batch.Messages.IsEmpty)
        {
            progress.Passed(batch.Position);
            return NotUsed.Instance;
        }

        progress.Sending(batch.Position);
        try
        {
            if (sending.Listens is { } listens) await listens().ConfigureAwait(false);
            return await SendAllAsync(batch, sending, cancellation).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            return NotUsed.Instance;
        }
        catch (PeerTransportException)
        {
            // The connection's reader reports how the socket ended, and the connection then ends this stream. Wait for that.
            await Task.Delay(Timeout.Infinite, cancellation).ContinueWith(_ => { }, TaskScheduler.Default).ConfigureAwait(false);
            return NotUsed.Instance;
        }
    }

    private static async Task<NotUsed> SendAllAsync(SubscriptionBatch batch, SubscriptionSending sending, CancellationToken cancellation)
    {
        var (socket, credit, progress) = (sending.Socket, sending.Credit, sending.Progress);
        var bytes = 0L;
        var messages = sending.Link?.Cut(batch.Messages) ?? batch.Messages;
        for (var i = 0; i < messages.Length; i++)
        {
            var message = sending.Link?.Parts.Shorten(messages[i]) ?? messages[i];
            var started = Stopwatch.GetTimestamp();
            var cost = ControlFrameCodec.IsControl(message) ? 0 : message.Length;
            if (cost > 0) await credit.UseAsync(cost, cancellation).ConfigureAwait(false);
            try
            {
                var sent = sending.Link is { } link ? await link.PassAsync(message, isData: cost > 0, cancellation).ConfigureAwait(false) : message;
                await socket.SendAsync(sent, cancellation, more: i < messages.Length - 1).ConfigureAwait(false);
            }
            catch (OperationCanceledException)
            {
                credit.Return(cost);
                throw;
            }

            sending.Link?.Parts.OnSent(message);
            progress.Blocked(Stopwatch.GetTimestamp() - started);
            bytes += message.Length;
            if (batch.CopiedRows > 0) progress.CopiedMessage(message.Length);
        }

        progress.Sent(batch.Position, batch.Transactions, batch.Records, bytes);
        if (batch.CopiedRows > 0) progress.Copied(batch.Table, batch.CopiedRows, bytes);
        if (!batch.CopyEnds) return NotUsed.Instance;
        progress.CopyEnded();
        sending.CopySent();
        return NotUsed.Instance;
    }
}
