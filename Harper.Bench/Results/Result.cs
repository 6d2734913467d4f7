using Harper.Bench.Growth;
using Harper.Bench.Measure;

namespace Harper.Bench.Results;

/// <summary>
/// One line of <c>results.jsonl</c>: one measurement. Tables and plots are made from these lines alone. So rows can be measured one by one, on different days,
/// and an aborted run keeps what it had.
/// </summary>
/// <param name="Run">The run that the line belongs to. Medians are taken over the lines of one run.</param>
/// <param name="Kind">One of <see cref="Kinds"/>.</param>
/// <param name="Row">What was measured, by its name on the command line.</param>
/// <param name="System">The measured system; empty when the machine itself was measured.</param>
internal sealed record Result(string Run, string Kind, string Row, string System, int Round)
{
    public string Version { get; init; } = "";

    public string Time { get; init; } = "";

    /// <summary>How long the measurement took.</summary>
    public double Seconds { get; init; }

    /// <summary>Why there is no figure.</summary>
    public string? Failure { get; init; }

    public ThroughputFigures? Throughput { get; init; }

    public RoundFigures? Others { get; init; }

    public GrowthPoint? Point { get; init; }

    public LoadLatency? Latency { get; init; }

    public RestFigures? Rest { get; init; }

    public RivalFigures? Rival { get; init; }

    public DelayFigures? Delay { get; init; }

    public ScaleFigures? Scale { get; init; }

    public Movement? Movement { get; init; }

    public double? Ceiling { get; init; }

    public RunFacts? Facts { get; init; }
}

/// <summary>The first line of every run: the machine, the options, and the versions of the systems.</summary>
/// <param name="Remarks">What a reader of the figures must know about this run.</param>
internal sealed record RunFacts(MachineFacts Machine, string Options, IReadOnlyDictionary<string, string> Versions, IReadOnlyList<string> Remarks)
{
    /// <summary>Whether both runs had the same machine, and the same version of each system that both measured.</summary>
    public bool IsLike(RunFacts other) => Machine with { Time = other.Machine.Time } == other.Machine
        && Versions.All(system => other.Versions.GetValueOrDefault(system.Key, system.Value) == system.Value);
}

/// <summary>Answers and visibility at one share of the highest load.</summary>
/// <param name="Most">Inserts per second that the pair takes at most.</param>
internal sealed record LoadLatency(double Share, double Most, Percentiles Acknowledged, Percentiles Visible);

/// <summary>Requests to the data port.</summary>
/// <param name="CpuMicroseconds">CPU of both nodes per request.</param>
/// <param name="HalfLoad">Answers at half of that rate; null: not measured.</param>
/// <param name="ResidentBytes">Memory of the answering node afterwards; null: not measured.</param>
internal sealed record RestFigures(double PerSecond, double CpuMicroseconds, Percentiles Answers, Percentiles? HalfLoad, long? ResidentBytes = null);

/// <summary>A load that other databases get too.</summary>
/// <param name="CpuMicroseconds">CPU of both nodes per record.</param>
internal sealed record RivalFigures(double PerSecond, double CpuMicroseconds, double CpuOfLoad, Percentiles Answers);

/// <param name="PerSecond">The rate at which requests were due; null: each came alone.</param>
internal sealed record DelayFigures(Percentiles Times, double? PerSecond);

/// <summary>What one run of an operation costs, and the longest wait and the failures of another session meanwhile.</summary>
internal sealed record ScaleFigures(string Operation, double CpuMs, double ElapsedMs, long PeakBytes, double StallMs, int Failures, string? Disk);

/// <summary>The kinds of lines in <c>results.jsonl</c>.</summary>
internal static class Kinds
{
    public const string Facts = "facts";
    public const string Ceiling = "ceiling";
    public const string Row = "row";
    public const string Growth = "growth";
    public const string Latency = "latency";
    public const string Rest = "rest";
    public const string Rival = "rival";
    public const string Scale = "scale";
    public const string Gate = "gate";

    /// <summary>A row that the <c>gate</c> command measured. It compares two builds, so the main table does not show it.</summary>
    public const string GateRow = "gate-row";
}
