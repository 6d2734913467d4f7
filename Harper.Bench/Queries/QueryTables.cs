using System.Text.Json;
using Harper.Bench.Load;
using Harper.Bench.Rivals;
using Npgsql;

namespace Harper.Bench.Queries;

/// <summary>The two tables that the queries read, with the same rows and indexes in both systems.</summary>
internal static class QueryTables
{
    public const string Schema = """
        type item @table @export {
          id: Int @primaryKey  owner: Int @indexed  status: String @indexed  email: String @indexed  score: Float @indexed  created: Long @indexed
          kind: Int  price: Float  parent: Int  note: String
        }
        type person @table @export { id: Int @primaryKey  name: String  city: String }
        """;

    private static readonly string[] Indexed = ["owner", "status", "email", "score", "created"];

    public static string Email(int id, int rows) => $"user{Shuffled(id, 7919, rows):0000000}@example.com";

    public static void Load(BenchClient node, int rows)
    {
        foreach (var (table, all) in Tables(rows))
            foreach (var records in all.Chunk(2000)) node.Run(JsonSerializer.Serialize(new { operation = "insert", database = "data", table, records }));
    }

    public static void Load(NpgsqlConnection postgres, int rows)
    {
        SqlPair.Ask(postgres, """
            CREATE TABLE item (id int PRIMARY KEY, owner int, status text, email text, score float8, created bigint,
                kind int, price float8, parent int, note text);
            CREATE TABLE person (id int PRIMARY KEY, name text, city text)
            """);
        foreach (var (table, all) in Tables(rows))
        {
            using var copy = postgres.BeginTextImport($"COPY {table} FROM STDIN");
            foreach (var record in all)
                copy.WriteLine(string.Join('\t', JsonSerializer.SerializeToElement(record).EnumerateObject().Select(column => column.Value)));
        }

        foreach (var column in Indexed) SqlPair.Ask(postgres, $"CREATE INDEX ON item ({column})");
        SqlPair.Ask(postgres, "VACUUM ANALYZE");
    }

    private static (string Name, IEnumerable<object> Records)[] Tables(int rows) =>
    [
        ("item", Enumerable.Range(0, rows).Select(id => new
        {
            id,
            owner = Shuffled(id, 104_729, rows) / 10,
            status = (Shuffled(id, 31, 1009) % 10) switch { < 7 => "open", < 9 => "done", _ => "late" },
            email = Email(id, rows),
            score = Shuffled(id, 15_485_863, rows) + 0.5,
            created = 1_700_000_000_000 + (1000L * id),
            kind = Shuffled(id, 37, 100),
            price = Shuffled(id, 611_953, 100_003) / 4d,
            parent = Shuffled(id, 1_299_709, rows),
            note = $"Order number {Shuffled(id, 224_737, rows)} was placed by phone, and is to be sent with the next delivery",
        })),
        ("person", Enumerable.Range(0, rows / 10).Select(id => new { id, name = $"Person {id}", city = $"City {id % 50}" })),
    ];

    /// <summary>The factor is a prime, so each number below the count comes once.</summary>
    private static int Shuffled(int id, long factor, int count) => (int)(id * factor % count);
}
