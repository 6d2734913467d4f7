using System.Diagnostics;
using Harper.Bench.Systems;
using Npgsql;

namespace Harper.Bench.Scale;

/// <summary>Reads a whole table with pg_dump, and counts its distinct texts.</summary>
internal sealed class TableDump : IScaleScenario
{
    public string Name => "dump";

    /// <summary>Runs pg_dump, and fails unless so many lines of its output are of the kind that is counted.</summary>
    public static void Expect(long expected, IScaleTarget target, Func<string, bool> isCounted, params string[] arguments)
    {
        var server = new NpgsqlConnectionStringBuilder(target.ConnectionString);
        string[] login = ["-h", server.Host!, "-p", $"{server.Port}", "-U", server.Username!, "-d", server.Database ?? server.Username!];
        var start = new ProcessStartInfo("pg_dump", [.. login, .. arguments]) { RedirectStandardOutput = true };
        (start.Environment["PGPASSWORD"], start.Environment["PGSSLMODE"]) = (server.Password, "disable");
        using var dump = Process.Start(start)!;
        var count = 0L;
        while (dump.StandardOutput.ReadLine() is { } line)
            if (isCounted(line)) count++;
        dump.WaitForExit();
        if (dump.ExitCode != 0 || count != expected) throw new BenchFailure($"pg_dump ended with {dump.ExitCode} after {count} of {expected} lines");
    }

    public static void Measure(ScaleMeter meter, string table, long rows) => meter.Measure(
        $"pg_dump, {rows:n0} rows", 1, () => Expect(rows, meter.Target, line => line is [>= '0' and <= '9', ..], "--data-only", "--table", table));

    public void Run(ScaleMeter meter, ScaleConnection sql, long size)
    {
        sql.CreateOrders(size);
        Measure(meter, "orders", size);
        meter.Measure($"count(DISTINCT), {size:n0} texts", 1, () => sql.Expect(size, "SELECT count(DISTINCT note) FROM orders"));
    }
}
