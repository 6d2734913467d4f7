using Akka.Actor;
using Akka.Streams;
using Akka.Streams.Dsl;
using Harper.Actors.Databases;
using Harper.Actors.Peers;
using Harper.Actors.Peers.Links;
using Harper.Actors.Transport;
using Harper.Core.Wire;
using Harper.Core.Wire.Dictionaries;

namespace Harper.Actors.Apply;

/// <summary>
/// ⑦⑧ The stream of one receiving connection. Its session stands between the two branches: it gets what was read, and says what is to be committed.
/// <code>
/// socket ──► InboundSource ──► InboundWindow ──► the connection's actor
///                                    ▲                    │
///                                    └──── ApplyStage ◄───┘
/// </code>
/// The socket is read only when the window asks, so a slow writer slows the sender down.
/// </summary>
internal static class InboundStream
{
    /// <summary>Runs the stream until the calling actor stops. The task fails when a stage does.</summary>
    /// <param name="cancellation">Ends the reading, which goes on after the stream until the socket has ended.</param>
    public static Task Run(
        IActorContext owner, IMaterializer materializer, ReceivingConnection connection, ConnectionServices services,
        IncomingLink link, CancellationToken cancellation)
    {
        var (session, settings, database) = (owner.Self, services.Settings, connection.Database);
        var loans = Routing.EdgeLoans.For(services.Spread?.SuppliedTo(connection.Peer, database), database, connection.Rows, cancellation);
        var changes = new IncomingChanges(FrameLimits.Default) { WholeBytes = settings.WholeBytes };
        var reader = new ConnectionReader(connection.Socket, changes, services.Budget) { Link = link };
        var graph = GraphDsl.Create(Sink.ForEach<object>(message => session.Tell(message, ActorRefs.NoSender)), (builder, toSession) =>
        {
            var window = builder.Add(new InboundWindow(settings.InboundBytes, services.Budget));
            builder.From(builder.Add(new InboundSource(reader, cancellation))).To(window.In0);
            builder.From(builder.Add(new ApplyStage(database, settings.InFlightTransactions, settings.InboundBytes, session, loans))).To(window.In1);
            builder.From(window.Out).To(toSession);
            return ClosedShape.Instance;
        });

        // On the dispatcher of the connection, the socket's thread runs the stream, the session and a small commit without waking another thread.
        return RunnableGraph.FromGraph(graph).WithAttributes(ActorAttributes.CreateDispatcher(owner.Dispatcher.Id)).Run(materializer);
    }
}
