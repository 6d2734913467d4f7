using System.Globalization;
using Npgsql;

namespace Harper.Bench.Scale;

internal sealed class ScaleConnection : IDisposable
{
    private const int BatchRows = 2000;

    private readonly NpgsqlConnection _connection;

    public ScaleConnection(IScaleTarget target)
    {
        _connection = new NpgsqlConnection(target.ConnectionString);
        _connection.Open();
    }

    public void Execute(string statement)
    {
        using var command = new NpgsqlCommand(statement, _connection);
        command.ExecuteNonQuery();
    }

    /// <summary>The first value; null: there is no row.</summary>
    public long? Scalar(string query)
    {
        using var command = new NpgsqlCommand(query, _connection);
        return command.ExecuteScalar() is { } value ? Convert.ToInt64(value, CultureInfo.InvariantCulture) : null;
    }

    /// <summary>Fails unless the first value is the expected one, so that no figure stands for a wrong answer.</summary>
    public void Expect(long expected, string query)
    {
        if (Scalar(query) is var value && value != expected) throw new BenchFailure($"{query} returned {(object?)value ?? "no row"} instead of {expected}");
    }

    /// <summary>Inserts the rows with the ids from one (inclusive) to another (exclusive).</summary>
    public void Insert(string table, long from, long to, Func<long, string> otherValues)
    {
        for (var first = from; first < to; first += BatchRows)
        {
            var ids = Enumerable.Sequence(first, Math.Min(first + BatchRows, to) - 1, 1L);
            Execute($"INSERT INTO {table} VALUES {string.Join(',', ids.Select(id => $"({id}, {otherValues(id)})"))}");
        }
    }

    public void Copy(string table, IEnumerable<string> lines)
    {
        using var writer = _connection.BeginTextImport($"COPY {table} FROM STDIN");
        foreach (var line in lines) writer.Write(line);
    }

    public void CreateOrders(long rows)
    {
        Execute("CREATE TABLE orders (id bigint PRIMARY KEY, customer int, cents int, note text)");
        if (rows == 0) return;
        Copy("orders", Enumerable.Sequence(0, rows - 1, 1L).Select(id => $"{id}\t{id % 1000}\t{id % 9973}\tnote {id}\n"));
    }

    public void Dispose() => _connection.Dispose();
}
