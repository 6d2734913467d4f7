using System.Diagnostics;
using System.Globalization;
using System.Text.RegularExpressions;
using Harper.Bench.Measure;
using Harper.Bench.Systems;

namespace Harper.Bench.Transfers;

/// <summary>A system that pgbench runs against.</summary>
internal interface IBank : IDisposable
{
    /// <summary>The connection strings of the nodes that take clients.</summary>
    IReadOnlyList<string> Connections { get; }

    IEnumerable<int> ProcessIds { get; }
}

/// <param name="CpuMilliseconds">Of all servers together, for one transaction.</param>
internal sealed record TransferFigures(double PerSecond, double CpuMilliseconds);

/// <param name="Scale">That with which the tables are filled. It gives the number of accounts.</param>
internal sealed record BankSize(int Branches, int Scale)
{
    public int Accounts => 100_000 * Scale;
}

/// <summary>PostgreSQL's own pgbench with its usual transaction.</summary>
/// <param name="programs">The folder of PostgreSQL's programs.</param>
/// <param name="folder">Takes the script.</param>
internal sealed partial class Pgbench(string programs, string folder)
{
    private const string AccountsInScript = "100000 * :scale";

    private const string SumsAgree = "SELECT count(DISTINCT total) FROM (SELECT sum(abalance) AS total FROM pgbench_accounts UNION ALL "
        + "SELECT sum(tbalance) FROM pgbench_tellers UNION ALL SELECT sum(bbalance) FROM pgbench_branches UNION ALL "
        + "SELECT sum(delta) FROM pgbench_history) sums";

    /// <returns>How long it took.</returns>
    public TimeSpan Fill(IBank bank, int scale)
    {
        var began = Stopwatch.GetTimestamp();
        var output = Run("pgbench", "--initialize", "--quiet", $"--scale={scale}", bank.Connections[0]);
        return output.Contains("done in", StringComparison.Ordinal) ? Stopwatch.GetElapsedTime(began)
            : throw new BenchFailure($"pgbench -i failed: {output}");
    }

    /// <summary>Adds the branches and tellers that the tables lack. Their number decides how often clients meet.</summary>
    public void Open(IBank bank, BankSize size) => Run(
        "psql", "-Xqc",
        $"INSERT INTO pgbench_branches (bid, bbalance) SELECT n, 0 FROM generate_series(1, {size.Branches}) n ON CONFLICT DO NOTHING; "
        + $"INSERT INTO pgbench_tellers (tid, bid, tbalance) SELECT n, (n + 9) / 10, 0 FROM generate_series(1, {10 * size.Branches}) n ON CONFLICT DO NOTHING",
        bank.Connections[0]);

    /// <summary>The clients are dealt out to the nodes.</summary>
    public TransferFigures Transfer(IBank bank, BankSize size, int clients, int seconds)
    {
        var script = ScriptFor(size);
        var (cpu, nodes) = (CpuSeconds(), bank.Connections.Count);
        var runs = bank.Connections.Select((connection, node) => Task.Factory.StartNew(
            () => Run("pgbench", "--no-vacuum", $"--file={script}", $"--scale={size.Branches}", $"--client={(clients + node) / nodes}",
                $"--time={seconds}", connection),
            default, TaskCreationOptions.LongRunning, TaskScheduler.Default)).ToList();
        var results = runs.ConvertAll(run => Result().Match(run.Result) is { Success: true } result && !run.Result.Contains("aborted", StringComparison.Ordinal)
            ? (Count: Number(result, "count"), Rate: Number(result, "rate"))
            : throw new BenchFailure($"a transaction failed, so there is no figure: {run.Result}"));
        var figures = new TransferFigures(results.Sum(result => result.Rate), (CpuSeconds() - cpu) * 1000 / results.Sum(result => result.Count));
        return Run("psql", "-XAtc", SumsAgree, bank.Connections[^1]).Trim() == "1" ? figures : throw new BenchFailure("the sums differ: no figure");

        double CpuSeconds() => bank.ProcessIds.Sum(ProcessUsage.CpuSecondsWithChildren);

        static double Number(Match result, string name) => double.Parse(result.Groups[name].Value, CultureInfo.InvariantCulture);
    }

    [GeneratedRegex(@"actually processed: (?<count>\d+)\s+number of failed transactions: 0 .*tps = (?<rate>[\d.]+)", RegexOptions.Singleline)]
    private static partial Regex Result();

    /// <summary>Writes pgbench's own script, with a number of accounts that does not follow from that of the branches.</summary>
    private string ScriptFor(BankSize size)
    {
        var (own, path) = (Run("pgbench", "--show-script=tpcb-like"), Path.Combine(folder, "transfer.sql"));
        if (!own.Contains(AccountsInScript, StringComparison.Ordinal)) throw new BenchFailure($"this pgbench has another script: {own}");
        File.WriteAllText(path, own.Replace(AccountsInScript, $"{size.Accounts}", StringComparison.Ordinal));
        return path;
    }

    private string Run(string program, params string[] arguments) =>
        Tool.Run(Path.Combine(programs, program), arguments) ?? throw new BenchFailure($"{program} is missing: install the package postgresql");
}
