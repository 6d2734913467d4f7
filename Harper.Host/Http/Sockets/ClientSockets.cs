using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.Logging;

namespace Harper.Host.Http.Sockets;

/// <summary>
/// Accepts connections for Kestrel. The first few get a thread each (<see cref="ThreadConnection"/>), because with few clients the changes of thread cost more
/// than their requests. Further ones share the pool, whose threads are then awake anyway.
/// </summary>
/// <param name="ownThreads">How many connections of one address may have a thread each.</param>
internal sealed class ClientSockets(int ownThreads, ILogger log) : IConnectionListenerFactory
{
    private const int Backlog = 512;

    public ValueTask<IConnectionListener> BindAsync(EndPoint endpoint, CancellationToken cancellationToken = default)
    {
        try
        {
            var socket = SocketTransportOptions.CreateDefaultBoundListenSocket(endpoint);
            socket.Listen(Backlog);

            // A request is handled on the pool thread that read it, and its answer is sent from the thread that made it, which saves two changes of thread per
            // request. This is safe because nothing blocks a thread of the pool: long work is awaited.
            // An idle connection keeps its 4 kB, because waiting without them takes another system call for each request.
            var pooled = new SocketConnectionContextFactory(
                new SocketConnectionFactoryOptions { UnsafePreferInlineScheduling = true, WaitForDataBeforeAllocatingBuffer = false }, log);
            return new(new Listener(socket, new ConnectionThreads(ownThreads), pooled));
        }
        catch (SocketException taken) when (taken.SocketErrorCode == SocketError.AddressAlreadyInUse)
        {
            throw new AddressInUseException(taken.Message, taken);
        }
    }

    private sealed class Listener(Socket socket, ConnectionThreads threads, SocketConnectionContextFactory pooled) : IConnectionListener
    {
        public EndPoint EndPoint { get; } = socket.LocalEndPoint!;

        public async ValueTask<ConnectionContext?> AcceptAsync(CancellationToken cancellationToken = default)
        {
            while (true)
            {
                Socket? accepted = null;
                try
                {
                    accepted = await socket.AcceptAsync(cancellationToken).ConfigureAwait(false);
                    if (EndPoint is IPEndPoint) accepted.NoDelay = true;
                    return threads.HasRoom ? new ThreadConnection(accepted, threads) : pooled.Create(accepted);
                }
                catch (Exception closed) when (closed is ObjectDisposedException or SocketException { SocketErrorCode: SocketError.OperationAborted })
                {
                    return null;
                }
                catch (Exception failure) when (failure is SocketException or OutOfMemoryException)
                {
                    // The client went away while it waited, or no thread could be started for it. The listener goes on for the others.
                    accepted?.Dispose();
                }
            }
        }

        public ValueTask UnbindAsync(CancellationToken cancellationToken = default)
        {
            socket.Dispose();
            return default;
        }

        public ValueTask DisposeAsync()
        {
            pooled.Dispose();
            return UnbindAsync();
        }
    }
}
