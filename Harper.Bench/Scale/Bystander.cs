using System.Diagnostics;
using Npgsql;

namespace Harper.Bench.Scale;

/// <summary>Updates a row of another table while a scenario runs, and records its longest wait.</summary>
internal sealed class Bystander : IDisposable
{
    private const string Update = "UPDATE bystander SET n = n + 1 WHERE id = 1";

    private readonly ScaleConnection _sql;

    public Bystander(IScaleTarget target)
    {
        _sql = new ScaleConnection(target);

        // The first statement of a connection is slow for reasons of its own.
        _sql.Execute(Update);
    }

    public TimeSpan LongestWait { get; private set; }

    public int Failures { get; private set; }

    public static void CreateTable(ScaleConnection sql)
    {
        sql.Execute("CREATE TABLE bystander (id int PRIMARY KEY, n int)");
        sql.Execute("INSERT INTO bystander VALUES (1, 0)");
    }

    public void Write()
    {
        var watch = Stopwatch.StartNew();
        try
        {
            _sql.Execute(Update);
        }
        catch (PostgresException)
        {
            Failures++;
        }

        if (watch.Elapsed > LongestWait) LongestWait = watch.Elapsed;
    }

    public void Dispose() => _sql.Dispose();
}
