using System.Globalization;
using System.Net;
using System.Text.Json;
using Harper.Bench.Load;
using Harper.Bench.Systems;

namespace Harper.Bench.Queries;

/// <param name="First">The first time that our node was asked, with whatever it had to compile and to read from its files.</param>
/// <param name="FirstOfPostgres">The same of PostgreSQL.</param>
internal sealed record QueryFigures(string Name, double First, double FirstOfPostgres, double Ours, double Postgres, bool IsRight)
{
    public double Ratio => Ours / Postgres;
}

/// <summary>Both systems with tables of one size. It asks them the same queries, compares the answers and measures the CPU of each server.</summary>
internal sealed class QueryRun : IDisposable
{
    /// <summary>The JIT instruments a method after 400 calls, and optimizes it after 400 more. The queries share these requests.</summary>
    private const int WarmUpRequests = 36_000;

    private const double QuickMilliseconds = 5;

    private const int IdleMilliseconds = 10_000;

    private readonly Dictionary<IPEndPoint, (RawConnection Connection, long UsedAt)> _connections = [];
    private readonly BenchNode _node;
    private readonly PostgresServer _postgres;

    /// <param name="folder">Tables that an earlier run has left in it are used again.</param>
    public QueryRun(SystemUnderTest ours, SystemUnderTest postgres, string folder, int rows)
    {
        var loaded = Path.Combine(folder, "loaded");
        if (Directory.Exists(folder) && !File.Exists(loaded)) Directory.Delete(folder, recursive: true);
        _postgres = new PostgresServer(postgres, Path.Combine(folder, "postgres"));
        _node = new BenchNode(ours, "ours", "127.0.0.52", folder);
        _node.AddApplication("queries", ("schema.graphql", QueryTables.Schema), ("config.yaml", "rest: true\ngraphqlSchema:\n  files: '*.graphql'\n"));
        _node.Start();
        using var client = new BenchClient(_node.Operations);
        Wait.Until("the node has the tables", TimeSpan.FromMinutes(1), () => client.Try("""{"operation":"describe_table","table":"person"}""").Status == 200);
        if (File.Exists(loaded)) return;
        QueryTables.Load(client, rows);
        QueryTables.Load(_postgres.Connection, rows);
        File.WriteAllText(loaded, "");
    }

    public long ResidentBytes => _node.Usage.ResidentBytes;

    public IEnumerable<QueryFigures> Measure(BenchQuery[] queries, bool warmUp)
    {
        using HttpClient http = new() { DefaultRequestHeaders = { { "Authorization", $"Basic {RawConnection.Credentials}" } } };
        var asks = Array.ConvertAll(queries, query =>
        {
            var request = query.IsRest ? RawConnection.Request("GET", query.Ours) : RawConnection.Request(query.Ours);
            return (Action)(() => ConnectionTo(query.IsRest ? _node.Rest : _node.Operations).Send(request));
        });
        QueryCost.AwaitRest(_node.ProcessId);
        var first = Array.ConvertAll(asks, Once);
        var firstOfPostgres = Array.ConvertAll(queries, query => QueryCost.Used(_postgres.Connection.ProcessID, () => _postgres.Rows(query.Postgres)));
        var quick = warmUp ? asks.Where((ask, place) => first[place] < 1000 && Once(ask) < QuickMilliseconds).ToArray() : [];
        for (var request = 0; quick.Length > 0 && request < WarmUpRequests; request++) quick[request % quick.Length]();
        QueryCost.AwaitRest(_node.ProcessId);
        foreach (var (place, query) in queries.Index())
        {
            var isRight = Lines(query, RowsOf(http, query)).SequenceEqual(Lines(query, _postgres.Rows(query.Postgres)));
            var ours = first[place] > 2000 ? first[place] : QueryCost.Milliseconds(_node.ProcessId, asks[place]);
            var postgres = QueryCost.Milliseconds(_postgres.Connection.ProcessID, () => _postgres.Rows(query.Postgres));
            yield return new QueryFigures(query.Name, first[place], firstOfPostgres[place], ours, postgres, isRight);
        }
    }

    public void Dispose()
    {
        foreach (var (connection, _) in _connections.Values) connection.Dispose();
        _node.Dispose();
        _postgres.Dispose();
    }

    private static IEnumerable<string> Lines(BenchQuery query, IEnumerable<IEnumerable<object>> rows)
    {
        var lines = rows.Select(row => string.Join('|',
            row.Select(value => value as string ?? Convert.ToDouble(value, CultureInfo.InvariantCulture).ToString("G12", CultureInfo.InvariantCulture))));
        return query.IsOrdered ? lines : lines.Order(StringComparer.Ordinal);
    }

    private IEnumerable<IEnumerable<object>> RowsOf(HttpClient http, BenchQuery query)
    {
        using var request = query.IsRest ? new HttpRequestMessage(HttpMethod.Get, $"http://{_node.Rest}{query.Ours}")
            : new HttpRequestMessage(HttpMethod.Post, $"http://{_node.Operations}/") { Content = new StringContent(query.Ours, null, "application/json") };
        using var response = http.Send(request);
        var answer = JsonSerializer.Deserialize<JsonElement>(response.Content.ReadAsStream());
        return answer.ValueKind == JsonValueKind.Object
            ? answer.GetProperty("attributes").EnumerateArray().Select(attribute => new object[] { attribute.GetProperty("attribute").ToString() })
            : answer.EnumerateArray().Select(row => row.EnumerateObject()
                .Select(column => column.Value.ValueKind == JsonValueKind.Number ? column.Value.GetDouble() : (object)column.Value.ToString()));
    }

    /// <summary>The node closes a connection that is idle while the other port or PostgreSQL is asked.</summary>
    private RawConnection ConnectionTo(IPEndPoint port)
    {
        var isFresh = _connections.TryGetValue(port, out var open) && Environment.TickCount64 - open.UsedAt < IdleMilliseconds;
        if (!isFresh) open.Connection?.Dispose();
        return (_connections[port] = (isFresh ? open.Connection! : new RawConnection(port), Environment.TickCount64)).Connection;
    }

    private double Once(Action ask) => QueryCost.Used(_node.ProcessId, ask);
}
