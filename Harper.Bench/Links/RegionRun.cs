using System.Diagnostics;
using Harper.Bench.Load;
using Harper.Bench.Systems;
using Npgsql;

namespace Harper.Bench.Links;

/// <summary>Three nodes with the tables of a shop, which reach each other through relays that delay.</summary>
internal sealed class RegionRun : IDisposable
{
    public const int Port = 5432;

    private const int Reads = 10, Writers = 8;

    public const string CheckoutSchema = """
        CREATE TABLE customer (id int PRIMARY KEY, balance int);
        CREATE TABLE product (id int PRIMARY KEY, price int, stock int);
        CREATE TABLE purchase (id serial PRIMARY KEY, customer int REFERENCES customer, total int);
        CREATE TABLE line (id serial PRIMARY KEY, purchase int REFERENCES purchase, product int REFERENCES product);
        INSERT INTO customer SELECT g, 0 FROM generate_series(1, 10) g;
        INSERT INTO product SELECT g, 5, 1000000 FROM generate_series(1, 10) g;
        """;

    private const string Schema = CheckoutSchema + """
        CREATE TABLE country (id int PRIMARY KEY, name text) WITH (read_leases = true);
        INSERT INTO country SELECT g, 'name' FROM generate_series(1, 10) g
        """;

    private readonly List<(BenchNode Node, DelayingRelay Relay)> _nodes = [];

    public RegionRun(SystemUnderTest system, string folder, string prefix)
    {
        for (var number = 2; number <= 4; number++)
        {
            var address = $"{prefix}.{number}";
            var node = new BenchNode(system, $"n{number}", address, folder) { AdvertisedUrl = UrlOf(address), PostgresPort = Port };
            _nodes.Add((node, new DelayingRelay(address)));
            node.Start();
            using var client = new BenchClient(node.Operations);
            var credentials = $$"""{"username":"{{BenchNode.User}}","password":"{{BenchNode.Password}}"}""";
            if (node != Leader) client.Run($$"""{"operation":"add_node","url":"{{UrlOf(Leader.Address)}}","authorization":{{credentials}} }""");
        }

        using var first = new Client(Leader);
        Wait.Until("a node leads", TimeSpan.FromMinutes(1), () => first.Http.Try("""{"operation":"list_locks"}""").Status == 200, pauseMs: 100);
        Wait.Until("three nodes vote", TimeSpan.FromMinutes(1), () => Consensus().GetProperty("voters").GetArrayLength() == 3, pauseMs: 100);
        first.Sql(Schema);

        // The leader would otherwise follow the work.
        first.Http.Run($$"""{"operation":"set_preferred_leaders","nodes":["{{Leader.Address}}"]}""");
        Wait.Until("the first node leads", TimeSpan.FromMinutes(1), () => Consensus().GetProperty("leader").GetString() == Leader.Address, pauseMs: 100);

        System.Text.Json.JsonElement Consensus() => first.Http.Run("""{"operation":"cluster_status"}""").GetProperty("consensus");
    }

    /// <summary>Each row has its title, its number of concurrent clients, and the work of the client with a number.</summary>
    public static (string Title, int Clients, Action<Client, int> Work)[] Rows { get; } =
    [
        ("SQL: ten reads by key", 1, (client, _) => Page(id => client.Sql($"SELECT price FROM product WHERE id = {id}"))),
        ("SQL: ten reads with read leases", 1, (client, _) => Page(id => client.Sql($"SELECT name FROM country WHERE id = {id}"))),
        ("SQL: a checkout of ten statements and COMMIT", 1, (client, _) => Checkout(client)),
        ("HTTP: ten linearizable reads by key", 1, (client, _) => Page(id => client.Find("product", id))),
        ("HTTP: ten reads with read leases", 1, (client, _) => Page(id => client.Find("country", id))),
        ("HTTP: a write", 1, (client, id) => client.Update("product", id, "\"price\":6")),
        ($"HTTP: a write, with {Writers} writers", Writers, (client, id) => client.Update("product", id, "\"price\":7")),
        ("HTTP: a write with read leases", 1, (client, id) => client.Update("country", id, "\"name\":\"other\"")),
    ];

    public IReadOnlyList<BenchNode> Nodes => _nodes.ConvertAll(each => each.Node);

    public BenchNode Leader => _nodes[0].Node;

    public BenchNode Follower => _nodes[1].Node;

    /// <summary>The median time of some work in milliseconds, with random pauses between its runs.</summary>
    public static double Time(BenchNode node, int clients, Action<Client, int> work, int runs, int pauseMs)
    {
        var running = Enumerable.Range(1, clients).Select(number => Task.Factory.StartNew(
            () => RunAll(number), default, TaskCreationOptions.LongRunning, TaskScheduler.Default));
        var times = Task.WhenAll(running).GetAwaiter().GetResult().SelectMany(one => one).Order().ToList();
        return times[times.Count / 2];

        List<double> RunAll(int number)
        {
            using var client = new Client(node);
            work(client, number);
            List<double> own = [];
            while (own.Count < runs)
            {
                Thread.Sleep(Random.Shared.Next(pauseMs, 2 * pauseMs));
                var began = Stopwatch.GetTimestamp();
                work(client, number);
                own.Add(Stopwatch.GetElapsedTime(began).TotalMilliseconds);
            }

            return own;
        }
    }

    /// <summary>Returns when the nodes have had the time to measure the new distance.</summary>
    public void Delay(int roundTripMs)
    {
        foreach (var (_, relay) in _nodes) relay.RoundTripMs = roundTripMs;
        Thread.Sleep(TimeSpan.FromSeconds(7));
    }

    public void Dispose()
    {
        foreach (var (node, relay) in _nodes)
        {
            node.Dispose();
            relay.Dispose();
        }
    }

    private static string UrlOf(string address) => $"ws://{address}:{DelayingRelay.Port}";

    private static void Page(Action<int> read)
    {
        for (var id = 1; id <= Reads; id++) read(id);
    }

    public static void Checkout(Client client)
    {
        client.Sql("BEGIN");
        client.Sql("SELECT balance FROM customer WHERE id = 1 FOR UPDATE");
        var purchase = client.Sql("INSERT INTO purchase (customer, total) VALUES (1, 10) RETURNING id");
        for (var product = 1; product <= 2; product++)
        {
            client.Sql($"SELECT price FROM product WHERE id = {product}");
            client.Sql($"UPDATE product SET stock = stock - 1 WHERE id = {product}");
            client.Sql($"INSERT INTO line (purchase, product) VALUES ({purchase}, {product})");
        }

        client.Sql("UPDATE customer SET balance = balance - 10 WHERE id = 1");
        if (client.Sql($"SELECT count(*) FROM line WHERE purchase = {purchase}") is not 2L) throw new BenchFailure("a purchase lacks its lines");
        client.Sql("COMMIT");
    }

    internal sealed class Client(BenchNode node) : IDisposable
    {
        private readonly NpgsqlConnection _connection = new($"Host={node.Address};Port={Port};Database=data;Username={BenchNode.User};"
            + $"Password={BenchNode.Password};Pooling=false;Timeout=120;Command Timeout=120;SSL Mode=Disable;GSS Encryption Mode=Disable");

        public BenchClient Http { get; } = new(node.Operations);

        public object? Sql(string sql)
        {
            if (_connection.State != System.Data.ConnectionState.Open) _connection.Open();
            using var command = new NpgsqlCommand(sql, _connection);
            return command.ExecuteScalar();
        }

        public void Find(string table, int id) =>
            Http.Run($$"""{"operation":"search_by_id","table":"{{table}}","ids":[{{id}}],"get_attributes":["*"],"consistency":"cluster"}""");

        public void Update(string table, int id, string member) =>
            Http.Run($$"""{"operation":"update","table":"{{table}}","records":[{"id":{{id}},{{member}} }]}""");

        public void Dispose()
        {
            _connection.Dispose();
            Http.Dispose();
        }
    }
}
