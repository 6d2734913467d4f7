using System.Diagnostics;
using Harper.Core.Commit;
using Harper.Core.Transactions;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Simulation;

/// <summary>The simulator itself: it repeats, detects and shrinks.</summary>
public sealed class SimulatorSpecs
{
    [Fact]
    [Sampled]
    public void Seeds_that_choose_their_own_features_should_pass()
    {
        var campaign = new Campaign();
        for (var seed = 0; seed < SampledAttribute.Share(32); seed++) campaign.Add(History.Of(Setup.Of(seed)));
        campaign.AssertPassed();
    }

    /// <summary>String hashes differ between processes, and with them the order of many collections.</summary>
    [Fact]
    [StartsProcesses]
    public async Task A_seed_should_take_the_same_course_in_another_process()
    {
        string[] setups =
        [
            "1:Ddl,LargeTransactions,ListAppend,RowLocks,ReadLeases,Snapshots,Join,Trim,Partitions,Crashes",
            "2:Eventual,EventualDdl,FullySharded,Edges,Trim,Partitions",
            "3:Sql,Orders,ReadLeases,SmallThresholds,Leaves,Partitions,Crashes",
        ];
        var start = new ProcessStartInfo("dotnet", [typeof(SoakSpecs).Assembly.Location, "--filter-method", "*.SoakSpecs.The_named_seeds*"])
        {
            RedirectStandardOutput = true,
            Environment = { ["HARPER_LONG"] = "1", ["HARPER_SEED"] = string.Join(' ', setups) },
        };
        using var other = Processes.Start(start);
        var output = await other.StandardOutput.ReadToEndAsync(TestContext.Current.CancellationToken);
        foreach (var setup in setups)
            Assert.Contains($"fingerprint {History.Of(Setup.Parse(setup)).Cluster.Fingerprint}", output, StringComparison.Ordinal);
    }

    [Fact]
    public void A_loss_on_which_all_replicas_agree_should_be_found_and_shrunk()
    {
        var setup = new Setup(1, Feature.Eventual | Feature.Partitions);
        var steps = History.Of(setup, history => history.Run(60)).Steps.ConvertAll(step => step.Step);
        steps.Add(new Step(StepKind.Write, 1));

        var shrunk = new Shrinker(Replay(setup, steps), TimeSpan.MaxValue) { Replay = Replay }.Run();

        Assert.Equal("An acknowledged value is lost in item", shrunk.Symptom);
        Assert.Equal(Feature.Eventual, shrunk.Setup.Features);
        Assert.Contains("writes item", Assert.Single(shrunk.Steps).Text, StringComparison.Ordinal);

        // Deletes rows behind the oracle's back.
        static History Replay(Setup setup, List<Step> steps) => History.Of(setup, history =>
        {
            steps.ForEach(history.Run);
            Recovery.Run(history.Cluster);
            var deletes = Enumerable.Range(0, 8).Select(key => ClientWrite.Of(key, WriteMode.Delete).To(new("item")));
            history.Cluster.Nodes[0].Commit(new CommitRequest.Local([.. deletes], null));
        });
    }
}
