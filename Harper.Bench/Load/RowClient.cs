using System.Net;
using System.Text;

namespace Harper.Bench.Load;

/// <summary>One open connection whose requests each concern one row.</summary>
/// <param name="Finds">Sends the prepared request of this number, and says whether it found or wrote its row.</param>
internal sealed record RowClient(IDisposable Connection, Func<int, bool> Finds) : IDisposable
{
    public static RowClient OverHttp(IPEndPoint server, BenchTable table, IReadOnlyList<string> keys)
    {
        var searches = keys.Select(key => (Request: RawConnection.Request(table.Find(key)), Key: Encoding.ASCII.GetBytes(key))).ToArray();
        var connection = new RawConnection(server);
        return new RowClient(connection, number => connection.Send(searches[number].Request).IndexOf(searches[number].Key) >= 0);
    }

    /// <summary>The same connection for a load, in which a missing row is a failure.</summary>
    public LoadClient ForLoad() => new(Connection, number =>
    {
        if (!Finds(number)) throw new BenchFailure($"request {number} found no row");
    });

    public void Dispose() => Connection.Dispose();
}
