using Harper.Bench.Load;
using Harper.Bench.Systems;

namespace Harper.Bench.Rivals;

/// <summary>A table of a pair of SQL servers. Single rows go as prepared statements, and a batch as one statement that was made beforehand.</summary>
internal sealed class SqlTable(SqlPair pair, string name) : IContenderTable
{
    private static readonly TimeSpan Deadline = TimeSpan.FromMinutes(5);
    private static readonly string[] Attributes = ["n", "name", "city", "score", "pad"];

    public static IEnumerable<string> Definition(string name, bool indexed) =>
    [
        $"create table {name} (id varchar(40) primary key, n int, name varchar(100), city varchar(100), score int, pad varchar(400))",
        .. Attributes.Where(_ => indexed).Select(attribute => $"create index {name}_{attribute} on {name} ({attribute})"),
    ];

    public Func<LoadClient> Inserts(int records, int batch)
    {
        var rows = Enumerable.Range(0, records).Select(BenchRecords.Values).ToArray();
        if (batch == 1)
            return ForLoad(pair.Prepared(0, $"insert into {name} values ({string.Join(',', rows[0].Select((_, place) => pair.Parameter(place)))})", rows));
        var statements = rows.Chunk(batch).Select(chunk => $"insert into {name} values {string.Join(',', chunk.Select(Literal))}").ToArray();
        return () =>
        {
            var connection = pair.Open(0);
            return new LoadClient(connection, number => SqlPair.Ask(connection, statements[number]));
        };
    }

    public Func<LoadClient> Reads(IReadOnlyList<string> keys) => ForLoad(Select(0, "*", keys));

    public RowClient Watch(IReadOnlyList<string> keys) => Select(1, "id", keys)();

    public void WaitFor(string key) =>
        Wait.Until($"the last row of {name} is on the other node", Deadline, () => pair.Ask(1, $"select 1 from {name} where id = '{key}'") is not null, pauseMs: 5);

    public void Verify(int records) => Wait.Until(
        $"both nodes count {records} rows of {name}", Deadline, () => Enumerable.Range(0, 2).All(node => (long?)pair.Ask(node, $"select count(*) from {name}") == records), pauseMs: 200);

    private Func<RowClient> Select(int node, string columns, IReadOnlyList<string> keys) =>
        pair.Prepared(node, $"select {columns} from {name} where id = {pair.Parameter(0)}", [.. keys.Select(key => new object[] { key })]);

    private static Func<LoadClient> ForLoad(Func<RowClient> connect) => () => connect().ForLoad();

    private static string Literal(object[] row) => $"({string.Join(',', row.Select(value => value is string ? $"'{value}'" : value))})";
}
