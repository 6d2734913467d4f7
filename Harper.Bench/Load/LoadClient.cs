using System.Net;

namespace Harper.Bench.Load;

/// <summary>One open connection of a load.</summary>
/// <param name="Send">Sends the prepared request of this number, and waits for its answer.</param>
internal sealed record LoadClient(IDisposable Connection, Action<int> Send)
{
    public static Func<LoadClient> OverHttp(IPEndPoint server, IReadOnlyList<byte[]> requests) => () =>
    {
        var connection = new RawConnection(server);
        return new LoadClient(connection, number => connection.Send(requests[number]));
    };
}
