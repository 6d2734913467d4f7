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

/// <summary>One of pgbench's built-in scripts.</summary>
/// <param name="Protocol">The value of <c>--protocol</c>.</param>
internal sealed record PgbenchWorkload(bool IsSelectOnly, string Protocol)
{
    public override string ToString() => $"`pgbench {(IsSelectOnly ? "-S " : "")}-M {Protocol}`";
}

/// <summary>PostgreSQL's own pgbench.</summary>
/// <param name="programs">The folder of PostgreSQL's programs.</param>
internal sealed partial class Pgbench(string programs)
{
    public const string DefaultSteps = "dtgvp";

    public const string SumsAgree = "SELECT count(DISTINCT total) FROM (SELECT sum(abalance) AS total FROM pgbench_accounts UNION ALL "
        + "SELECT sum(tbalance) FROM pgbench_tellers UNION ALL SELECT sum(bbalance) FROM pgbench_branches UNION ALL "
        + "SELECT sum(delta) FROM pgbench_history) sums";

    /// <param name="steps">The value of <c>--init-steps</c>.</param>
    /// <returns>How long it took.</returns>
    public TimeSpan Fill(IBank bank, int scale, string steps = DefaultSteps, int node = 0)
    {
        var began = Stopwatch.GetTimestamp();
        var output = Run("pgbench", "--initialize", "--quiet", $"--init-steps={steps}", $"--scale={scale}", bank.Connections[node]);
        return output.Contains("done in", StringComparison.Ordinal) ? Stopwatch.GetElapsedTime(began)
            : throw new BenchFailure($"pgbench -i failed: {output}");
    }

    public TransferFigures Measure(IBank bank, PgbenchWorkload workload, int clients, int seconds)
    {
        var script = workload.IsSelectOnly ? "select-only" : "tpcb-like";
        return Measure(bank, [$"--builtin={script}", $"--protocol={workload.Protocol}"], clients, seconds);
    }

    public void CheckBalances(IBank bank)
    {
        if (Ask(bank, SumsAgree) != "1") throw new BenchFailure("the account, teller and branch balances differ from the history");
    }

    /// <summary>What psql prints for a statement: its rows or its error.</summary>
    public string Ask(IBank bank, string statement) => Run("psql", "-XAtqc", statement, bank.Connections[^1]).Trim();

    /// <summary>The clients are dealt out to the nodes.</summary>
    public TransferFigures Measure(IBank bank, string[] options, int clients, int seconds)
    {
        // A node verifies a password again after some time, which is not the cost of a transaction.
        foreach (var connection in bank.Connections) Run("psql", "-XAtqc", "SELECT 1", connection);
        var (cpu, nodes) = (CpuSeconds(), bank.Connections.Count);
        var runs = bank.Connections.Select((connection, node) => Task.Factory.StartNew(
            () => Run("pgbench", ["--no-vacuum", .. options, $"--client={(clients + node) / nodes}", $"--time={seconds}", connection]),
            default, TaskCreationOptions.LongRunning, TaskScheduler.Default)).ToList();
        var results = runs.ConvertAll(run => Result().Match(run.Result) is { Success: true } result && !run.Result.Contains("aborted", StringComparison.Ordinal)
            ? (Count: Number(result, "count"), Rate: Number(result, "rate"))
            : throw new BenchFailure($"a transaction failed: {run.Result}"));
        return new TransferFigures(results.Sum(result => result.Rate), (CpuSeconds() - cpu) * 1000 / results.Sum(result => result.Count));

        double CpuSeconds() => bank.ProcessIds.Sum(ProcessUsage.CpuSecondsWithChildren);

        static double Number(Match result, string name) => double.Parse(result.Groups[name].Value, CultureInfo.InvariantCulture);
    }

    [GeneratedRegex(@"actually processed: (?<count>\d+)\s+number of failed transactions: 0 .*?\ntps = (?<rate>[\d.]+)", RegexOptions.Singleline)]
    private static partial Regex Result();

    private string Run(string program, params string[] arguments) =>
        Tool.Run(Path.Combine(programs, program), arguments) ?? throw new BenchFailure($"{program} is missing: install the package postgresql");
}
