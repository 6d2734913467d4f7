using System.Net;
using System.Net.Sockets;
using Harper.Actors.Peers;
using Harper.Actors.Platforms;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.Logging;

namespace Harper.Host.Http.Sockets;

/// <summary>
/// Accepts connections for Kestrel. The first few get a thread each (<see cref="ThreadConnection"/>), because with few clients the changes of thread cost more
/// than their requests. Further ones share the pool, whose threads are then awake anyway.
/// </summary>
/// <param name="ownThreads">How many connections of one address may have a thread each.</param>
internal sealed partial class ClientSockets(int ownThreads, ILogger log) : IConnectionListenerFactory
{
    private const int Backlog = 512;

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);

    /// <inheritdoc cref="HttpListenerOptions.UnreadBytes"/>
    public long UnreadBytes { get; init; } = 1 << 20;

    public PortPriority Priority { get; init; }

    public ValueTask<IConnectionListener> BindAsync(EndPoint endpoint, CancellationToken cancellationToken = default)
    {
        if (endpoint is PipeEndPoint pipe) return new(pipe.Listen());
        try
        {
            var socket = SocketTransportOptions.CreateDefaultBoundListenSocket(endpoint);
            socket.Listen(Backlog);

            // A request is handled on the pool thread that read it, and its answer is sent from the thread that made it, which saves two changes of thread per
            // request. This is safe because nothing blocks a thread of the pool: long work is awaited.
            // An idle connection keeps its 4 kB, because waiting without them takes another system call for each request.
            var pooled = new SocketConnectionContextFactory(
                new SocketConnectionFactoryOptions { UnsafePreferInlineScheduling = true, WaitForDataBeforeAllocatingBuffer = false, MaxReadBufferSize = UnreadBytes },
                log);
            return new(new Listener(socket, new ConnectionThreads(ownThreads), pooled, Priority, log));
        }
        catch (SocketException taken) when (taken.SocketErrorCode == SocketError.AddressAlreadyInUse)
        {
            throw new AddressInUseException(taken.Message, taken);
        }
    }

    [LoggerMessage(Level = LogLevel.Warning, Message =
        "{Address} takes no new connections for now: {Reason}. Raise the limit of open files (ulimit -n, LimitNOFILE) if this comes again")]
    private static partial void LogExhausted(ILogger log, EndPoint address, string reason);

    private sealed class Listener(Socket socket, ConnectionThreads threads, SocketConnectionContextFactory pooled, PortPriority priority, ILogger log)
        : IConnectionListener
    {
        private readonly RefusalLog _told = new(TimeProvider.System);

        public EndPoint EndPoint { get; } = socket.LocalEndPoint!;

        public async ValueTask<ConnectionContext?> AcceptAsync(CancellationToken cancellationToken = default)
        {
            while (true)
            {
                Socket? accepted = null;
                try
                {
                    accepted = await socket.AcceptAsync(cancellationToken).ConfigureAwait(false);
                    if (!DescriptorReserve.Admits(accepted, priority))
                    {
                        accepted.Dispose();
                        WarnExhausted("the remaining file descriptors are reserved for storage");
                        continue;
                    }

                    if (EndPoint is IPEndPoint) accepted.NoDelay = true;
                    return threads.HasRoom ? new ThreadConnection(accepted, threads) : pooled.Create(accepted);
                }
                catch (Exception closed) when (closed is ObjectDisposedException or SocketException { SocketErrorCode: SocketError.OperationAborted })
                {
                    return null;
                }
                catch (SocketException full) when (full.SocketErrorCode is SocketError.TooManyOpenSockets or SocketError.NoBufferSpaceAvailable)
                {
                    // The connection stays in the queue, so the next try would fail at once.
                    accepted?.Dispose();
                    WarnExhausted(full.Message);
                    await Task.Delay(Pause, cancellationToken).ConfigureAwait(false);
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

        private void WarnExhausted(string reason)
        {
            if (_told.Count(IPAddress.Any) is not null) LogExhausted(log, EndPoint, reason);
        }
    }
}
