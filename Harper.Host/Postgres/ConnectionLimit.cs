using System.Net;
using Harper.Host.Http;

namespace Harper.Host.Postgres;

/// <summary>Counts the connections of one port. Those over the limit are still read, to report an error or to cancel a statement.</summary>
internal sealed class ConnectionLimit(long most)
{
    private const int SpareSockets = 512;

    private readonly AddressCount _byAddress = new(most / 2);
    private long _count;

    /// <summary>Beyond this number the listener closes sockets without an answer.</summary>
    public long Sockets => most + SpareSockets;

    /// <param name="serve">Takes the limit that the connection exceeds, or null.</param>
    public async Task RunAsync(IPAddress address, Func<string?, Task> serve)
    {
        var exceeded = Enter(address);
        try
        {
            await serve(exceeded).ConfigureAwait(false);
        }
        finally
        {
            if (exceeded is null) Leave(address);
        }
    }

    private string? Enter(IPAddress address)
    {
        if (!_byAddress.TryEnter(address)) return $"one address may have {most / 2} connections, half of postgres.maxConnections";
        if (Interlocked.Increment(ref _count) <= most) return null;
        Leave(address);
        return $"postgres.maxConnections is {most}";
    }

    private void Leave(IPAddress address)
    {
        Interlocked.Decrement(ref _count);
        _byAddress.Leave(address);
    }
}
