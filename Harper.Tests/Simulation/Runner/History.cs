using System.Text;
using System.Text.RegularExpressions;

namespace Harper.Tests.Simulation;

/// <summary>One run of the simulator: it builds the cluster of a setup, runs steps, ends all faults, and asks the oracles.</summary>
internal sealed partial class History
{
    private readonly Dictionary<StepKind, StepSource> _sources;
    private readonly Random _generator;

    private History(Setup setup, StringBuilder? trace)
    {
        Cluster = new SimulatedCluster(setup) { Trace = trace };
        Cluster.Workloads.AddRange(Workload.AllOf(Cluster));
        _generator = setup.RandomFor("steps");
        _sources = Cluster.Workloads.SelectMany(workload => workload.Steps)
            .Where(source => source.Needs == Feature.None || setup.Has(source.Needs))
            .ToDictionary(source => source.Kind);
    }

    public SimulatedCluster Cluster { get; }

    public Setup Setup => Cluster.Setup;

    /// <summary>The steps that were started, each with what it did.</summary>
    public List<(Step Step, string? Text)> Steps { get; } = [];

    public Exception? Failure { get; private set; }

    /// <summary>The same for failures that probably have the same cause. The first line of a message names the broken rule.</summary>
    public string? Symptom => Failure is null ? null : Numbers().Replace(Failure.Message.Split('\n')[0], "#");

    public static History Of(Setup setup, StringBuilder? trace = null) => Of(setup, history => history.Run(setup.Length), trace);

    public static History Of(Setup setup, List<Step> steps, StringBuilder? trace = null) =>
        Of(setup, history => steps.ForEach(history.Run), trace);

    public static History Of(Setup setup, Action<History> script, StringBuilder? trace = null)
    {
        // Without a synchronization context, asynchronous code continues within the event that it has waited for.
        var context = SynchronizationContext.Current;
        SynchronizationContext.SetSynchronizationContext(null);
        LoweredThresholds.Use(setup);
        var history = new History(setup, trace);
        history.Failure = Xunit.Record.Exception(() => history.Run(script));
        history.Cluster.Workloads.ForEach(workload => workload.Close());
        LoweredThresholds.Use(null);
        SynchronizationContext.SetSynchronizationContext(context);
        return history;
    }

    /// <summary>Runs random steps. The seed makes some kinds more frequent than usual.</summary>
    public void Run(int count)
    {
        if (Setup.Has(Feature.Swarm))
        {
            foreach (var step in Swarming.DrawSteps(Setup, _sources.Values, _generator).Take(count)) Run(step);
            return;
        }

        var kinds = _sources.Values
            .SelectMany(source => Enumerable.Repeat(source.Kind, source.Weight * Setup.Pick($"{source.Kind}", 1, 1, 3))).ToArray();
        for (var i = 0; i < count; i++) Run(new Step(kinds[_generator.Next(kinds.Length)], _generator.Next()));
    }

    public override string ToString()
    {
        var steps = Steps.Where(step => step.Text is not null).Select(step => $"  {step.Text}");
        var failure = Failure is Xunit.Sdk.XunitException ? Failure.Message : Failure?.ToString();
        return $"{failure}\nSetup {Setup}\n{Cluster.Topology}\n{string.Join('\n', steps)}";
    }

    [GeneratedRegex("[0-9][0-9a-f.]*")]
    private static partial Regex Numbers();

    private void Run(Action<History> script)
    {
        Cluster.Get<MembershipSteps>().Found();
        Cluster.Workloads.ForEach(workload => workload.CreateTables(Cluster.Nodes[0]));
        if (!Setup.Has(Feature.ColdStart))
        {
            Recovery.Run(Cluster);
            Cluster.Workloads.ForEach(workload => workload.Load());
            Recovery.Run(Cluster);
        }

        script(this);
        Cluster.Chance = Setup.RandomFor("end");
        Cluster.Workloads.ForEach(workload => workload.Finish());
        Recovery.Run(Cluster);
        Cluster.Workloads.ForEach(workload => workload.CheckHistory());
    }

    public void Run(Step step)
    {
        Steps.Add((step, $"{step.Kind} (fails)"));
        Cluster.Chance = new Random(step.Seed);
        var scheduling = new Random(Cluster.Chance.Next());
        var text = _sources.GetValueOrDefault(step.Kind)?.Run();
        Steps[^1] = (step, text);
        if (text is not null) Cluster.Note($"STEP {text}");

        Cluster.Chance = scheduling;
        Cluster.Move(step.IsInBurst ? 0 : scheduling.Next(Setup.Pace * Cluster.Links.Count));
        Cluster.Workloads.ForEach(workload => workload.CheckStep());
    }
}
