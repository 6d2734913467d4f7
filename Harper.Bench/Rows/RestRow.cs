using Harper.Bench.Load;

namespace Harper.Bench.Rows;

/// <summary>A kind of request to the data port.</summary>
/// <param name="Name">The name of the row in the results.</param>
/// <param name="Path">The path and the body of request number n.</param>
internal sealed record RestRow(string Name, string Title, string Method, int Connections, int Requests, Func<int, (string Path, string? Body)> Path)
{
    public const string Table = "Bench";

    /// <summary>One in 97 rows has the same city, so a query finds exactly a hundred.</summary>
    public const int Rows = 9700;

    /// <summary>The same schema for both systems. The original serves REST only if the application says so.</summary>
    public static readonly (string, string)[] Application =
    [
        ("schema.graphql", $"type {Table} @table(database: \"bench\") @export {{\n  id: ID @primaryKey\n  n: Int\n  name: String\n  city: String @indexed\n  score: Int\n  pad: String\n}}\n"),
        ("config.yaml", "rest: true\ngraphqlSchema:\n  files: '*.graphql'\n"),
    ];

    public static readonly RestRow[] All =
    [
        .. new[] { 1, 4, 64 }.Select(connections => new RestRow($"get-{connections}", $"read by key, {Count(connections)}", "GET", connections, 40_000, Read)),
        new("query-4", "query of 100 rows by an index, 4 connections", "GET", 4, 4_000, n => ($"/{Table}/?city=city-{n % 97}", null)),
        .. new[] { 1, 4, 64 }.Select(connections => new RestRow($"put-{connections}", $"PUT of one record, {Count(connections)}", "PUT", connections, connections == 1 ? 10_000 : 40_000, Write)),
        .. new[] { 1, 4 }.Select(connections =>
            new RestRow($"search-{connections}", $"`search_by_id` on the operations port, {Count(connections)}", "POST", connections, 40_000, Search) { IsOperation = true }),
        .. new[] { 1, 4 }.Select(connections =>
            new RestRow($"upsert-{connections}", $"`upsert` on the operations port, {Count(connections)}", "POST", connections, connections * 10_000, Upsert) { IsOperation = true }),
    ];

    /// <summary>The row shows what the same work costs on the operations port.</summary>
    public bool IsOperation { get; init; }

    public byte[] Request(int number)
    {
        var (path, body) = Path(number);
        return RawConnection.Request(Method, path, body);
    }

    private static (string, string?) Read(int n) => ($"/{Table}/{BenchRecords.SequentialKey(n * 7919L % Rows)}", null);

    private static (string, string?) Search(int n) =>
        ("/", $$"""{"operation":"search_by_id","database":"bench","table":"{{Table}}","get_attributes":["*"],"ids":["{{BenchRecords.SequentialKey(n * 7919L % Rows)}}"]}""");

    private static (string, string?) Upsert(int n) => ("/", $$"""{"operation":"upsert","database":"bench","table":"{{Table}}","records":[{{Write(n).Item2}}]}""");

    private static (string, string?) Write(int n)
    {
        var json = new System.Text.StringBuilder();
        var key = BenchRecords.SequentialKey(n * 7919L % Rows);
        BenchRecords.Append(json, key, n, 90, []);
        return ($"/{Table}/{key}", json.ToString());
    }

    private static string Count(int connections) => connections == 1 ? "1 connection" : $"{connections} connections";
}
