using System.Diagnostics;
using Harper.Bench.Measure;
using Harper.Bench.Systems;
using Npgsql;

namespace Harper.Bench.Transfers;

/// <summary>Two targets take turns to copy pgbench's tables from one source, and then to apply the same backlog.</summary>
internal sealed class MigrationRun(SystemUnderTest build, string programs, string folder, IBank source, IBank ours, IBank theirs)
{
    private const string Keyless = "ALTER TABLE pgbench_history REPLICA IDENTITY FULL; CREATE TABLE marker (id int PRIMARY KEY)";

    private readonly Pgbench _pgbench = new(programs);
    private readonly string _log = Path.Combine(folder, "migrate.log");
    private readonly string _from = UrlOf(source, "postgres"), _to = UrlOf(ours, "shop"), _subscriber = UrlOf(theirs, "postgres");

    private string[] Command => [.. build.Command, "migrate", "--from", _from, "--to", _to, "--pg-dump", Path.Combine(programs, "pg_dump")];

    public void Run(int scale, int seconds)
    {
        _pgbench.Fill(source, scale);
        _pgbench.Fill(theirs, scale, "dtp");
        Execute(_from, $"{Keyless}; CREATE PUBLICATION bench FOR ALL TABLES");
        Execute(_subscriber, Keyless);
        Execute(UrlOf(ours, "data"), "CREATE DATABASE shop");
        var peak = MeasureCopy(scale * 100_011);

        _pgbench.Measure(source, new PgbenchWorkload(IsSelectOnly: false, "prepared"), clients: 8, seconds);
        Execute(_from, "INSERT INTO marker VALUES (1)");
        var transactions = long.Parse(_pgbench.Ask(source, "SELECT count(*) FROM pgbench_history"));
        Execute(_subscriber, "ALTER SUBSCRIPTION bench ENABLE");
        var other = MeasureBacklog(_subscriber, null);
        Execute(_subscriber, "DROP SUBSCRIPTION bench");
        using var command = RunningNodes.Start(_log, folder, Command);
        Print($"following a backlog of {transactions:n0}, transactions per second", transactions, MeasureBacklog(_to, command), other);
        Console.WriteLine($"| peak memory of the command | {Math.Max(peak, command.PeakWorkingSet64) / 1e6:0} MB | | |");

        var pause = Stopwatch.StartNew();
        var output = Tool.Run(Command[0], [.. Command[1..], "--cutover"]) ?? "";
        if (!output.Contains("The cutover is complete", StringComparison.Ordinal)) throw new BenchFailure(output);
        var comparison = double.Parse(output.Split("The comparison took ")[1].Split(' ')[0]);
        Console.WriteLine($"| cutover without the comparison | {pause.Elapsed.TotalSeconds - comparison:0.0} s | | |\n| comparison | {comparison:0.0} s | | |");
        RunningNodes.Stop(command, "TERM");
    }

    private static string UrlOf(IBank bank, string database)
    {
        var parameters = bank.Connections[0].Split(' ').Select(pair => pair.Split('=', 2)).Where(pair => pair[0] != "dbname");
        return $"postgres:///{database}?{string.Join('&', parameters.Select(pair => $"{pair[0]}={Uri.EscapeDataString(pair[1])}"))}";
    }

    private static object? Execute(string url, string sql)
    {
        using var connection = new NpgsqlConnection(new Migrate.ServerUrl(url, "the benchmark").ForNpgsql().ConnectionString);
        connection.Open();
        using var command = new NpgsqlCommand(sql, connection);
        return command.ExecuteScalar();
    }

    private static void Print(string name, long count, TimeSpan own, TimeSpan other) =>
        Console.WriteLine($"| {name} | {count / own.TotalSeconds:n0} | {count / other.TotalSeconds:n0} | {other / own:0.00} |");

    /// <returns>The command's peak memory.</returns>
    private long MeasureCopy(long rows)
    {
        Execute(_subscriber, $"CREATE SUBSCRIPTION bench CONNECTION '{source.Connections[0]}' PUBLICATION bench");
        TimeUntil(() => Execute(_subscriber, "SELECT bool_or(srsubstate <> 'i') FROM pg_subscription_rel") is true, null);
        var other = TimeUntil(() => Execute(_subscriber, "SELECT bool_and(srsubstate IN ('s', 'r')) FROM pg_subscription_rel") is true, null);
        Execute(_subscriber, "ALTER SUBSCRIPTION bench DISABLE");

        File.WriteAllText(_log, "");
        using var command = RunningNodes.Start(_log, folder, Command);
        TimeUntil(() => File.ReadAllText(_log).Contains("The check passed", StringComparison.Ordinal), command);
        Print("copy, rows per second", rows, TimeUntil(() => File.ReadAllText(_log).Contains("Following", StringComparison.Ordinal), command), other);
        var peak = command.PeakWorkingSet64;
        RunningNodes.Stop(command, "TERM");
        return peak;
    }

    /// <summary>The time begins when the subscriber starts to read its slot, and ends when it has the last transaction.</summary>
    private TimeSpan MeasureBacklog(string url, Process? command)
    {
        TimeUntil(() => Execute(_from, "SELECT bool_or(active) FROM pg_replication_slots") is true, command);
        return TimeUntil(() => Execute(url, "SELECT true FROM marker WHERE id = 1") is true, command);
    }

    private TimeSpan TimeUntil(Func<bool> isDone, Process? command)
    {
        var elapsed = Stopwatch.StartNew();
        Wait.Until("the target catches up", TimeSpan.FromHours(1), () => command is { HasExited: true } || isDone(), pauseMs: 50);
        return command is { HasExited: true } ? throw new BenchFailure(File.ReadAllText(_log)) : elapsed.Elapsed;
    }
}
