using Harper.Actors.Databases;
using Harper.Core.Agreement;
using Harper.Core.Identity;
using Harper.Core.Transactions;
using Harper.Tests.Support;
using Xunit;
using static Harper.Tests.Support.Records;

namespace Harper.Tests.Agreement;

/// <summary>The commit state machine, without sockets or threads (ADR 64).</summary>
public sealed class CommitMachineSpecs
{
    private static readonly NodeName Outsider = new("outsider");

    private readonly CommitModel _model = new();

    public CommitMachineSpecs()
    {
        Evaluate(Insert("a", ("n", 0)));
        _model.Settle();
    }

    [Fact]
    public void Pipelined_batches_should_read_a_row_once_and_show_it_only_when_they_commit()
    {
        var reads = _model.Leader.Store.Reads;
        var (first, second) = (Evaluate(Update("a", ("n", 1))), Evaluate(Update("a", ("note", 2))));
        Assert.Equal((2, "", "id=a n=0"), (_model.Current.InFlight.Count, first.Outcome, _model.Leader.Database.Read("a")));

        _model.CommitOldest();
        _model.Leader.Step();
        Assert.Equal(("written", "", "id=a n=1"), (first.Outcome, second.Outcome, _model.Leader.Database.Read("a")));

        AssertEverywhere("id=a n=1 note=2");
        Assert.Equal(reads + 1, _model.Leader.Store.Reads);
    }

    [Fact]
    public void A_few_small_proposals_should_share_the_batch_after_the_one_that_a_local_quorum_is_storing()
    {
        _model.Current.PipelinesAppends = false;
        var clients = Enumerable.Range(1, 4).Select(number => Evaluate(Update("a", ("n", number)))).ToList();
        Assert.Single(_model.Current.InFlight);

        _model.CommitOldest();
        _model.Leader.Step();
        Assert.Equal(3, Assert.Single(_model.Current.InFlight).Entry!.Transactions.Length);
        AssertEverywhere("id=a n=4");
        Assert.All(clients, client => Assert.Equal("written", client.Outcome));
    }

    [Theory]
    [InlineData(8, 1)]
    [InlineData(2, 10_000)]
    public void Many_or_large_proposals_should_be_evaluated_while_a_local_quorum_stores_a_batch(int proposals, int chars)
    {
        _model.Current.PipelinesAppends = false;
        Evaluate(Update("a", ("n", 1)));
        for (var i = 0; i < proposals; i++)
        {
            Assert.Single(_model.Current.InFlight);
            Evaluate(Insert($"row{i}", ("note", new string('x', chars))));
        }

        Assert.Equal([1, proposals], _model.Current.InFlight.Select(batch => batch.Entry!.Transactions.Length));
    }

    [Fact]
    public void A_write_from_outside_should_not_be_overwritten_by_a_kept_row()
    {
        Evaluate(Update("a", ("n", 1)));
        WriteFromOutside(_model, "a", note: 7);
        Evaluate(Update("a", ("chip", 2)));

        AssertEverywhere("chip=2 id=a n=1 note=7");
    }

    [Fact]
    public void A_refusal_that_depends_on_a_discarded_entry_should_not_reach_its_client()
    {
        var (first, second) = (Evaluate(Update("a", ("chip", 1))), Evaluate(Insert("b", ("chip", 1))));
        _model.EndTerm(surviving: 0, learnsOutcome: false);
        _model.Elect(_model.Voters[1]);
        Evaluate(Update("a", ("n", 5)));

        AssertEverywhere("id=a n=5");
        Assert.Equal(("unknown", "redirected"), (first.Outcome, second.Outcome));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_unique_value_in_flight_should_stay_taken_after_a_refused_change_of_its_row(bool deletes)
    {
        Evaluate(Insert("b", ("chip", 2)));
        _model.Settle();
        Evaluate(Update("a", ("chip", 1)));
        var change = _model.Propose(null, deletes ? [Delete("a"), Insert("d", ("chip", 2))] : [Update("a", ("chip", 2))]);
        var duplicate = Evaluate(Insert("c", ("chip", 1)));

        AssertEverywhere("chip=1 id=a n=0");
        Assert.Equal(("refused", "refused"), (change.Outcome, duplicate.Outcome));
    }

    [Fact]
    public async Task A_commit_should_wake_only_those_who_wait_for_its_version()
    {
        var bell = new CommitBell(_model.Leader.Engine);
        Evaluate(Update("a", ("n", 1)));
        Evaluate(Update("a", ("n", 2)));
        var cancellation = TestContext.Current.CancellationToken;
        var waits = _model.Current.InFlight.Select(batch => bell.WaitAsync(batch.Entry!.Last, 2 * Wait.Deadline, cancellation).AsTask()).ToList();
        foreach (var wait in waits)
        {
            Assert.False(wait.IsCompleted);
            _model.CommitOldest();
            _model.Leader.Step();
            bell.Ring();
            Assert.True(await wait.WaitAsync(Wait.Deadline, cancellation));
        }
    }

    [Fact]
    public void Seeded_histories_with_changes_of_term_should_apply_each_acknowledged_write_exactly_once() =>
        Assert.All(Enumerable.Range(0, LongRun.Scale(30, 3000)), RunHistory);

    private static void RunHistory(int seed)
    {
        var random = new Random(seed);
        var model = new CommitModel(new CommitLimits { BatchProposals = random.Next(1, 5), InFlightBytes = random.Next(100, 4000) });
        string[] keys = ["sum", "checked", "x", "y"];
        model.Propose(null, [.. keys.Select(key => Insert(key, ("n", 0)))]);
        model.Settle();
        List<CommitModel.Client> clients = [];
        for (var step = 0; step < 150; step++)
        {
            var voter = model.Voters[random.Next(3)];
            switch (random.Next(20))
            {
                case < 5:
                    clients.Add(model.Propose(new WriteName($"t{step}", 1, IsInDoubt: false), TransactionAt(step)));
                    break;
                case 5 when clients.Count > 0:
                    var earlier = clients[^random.Next(1, Math.Min(clients.Count, 4) + 1)].Request;
                    clients.Add(model.Propose(earlier.Name! with { IsInDoubt = random.Next(2) == 0 }, [.. earlier.Writes]));
                    break;
                case < 12:
                    model.Leader.Step();
                    break;
                case < 16:
                    model.CommitOldest();
                    break;
                case 16:
                    model.Deliver(voter);
                    voter.Step();
                    break;
                case 17:
                    WriteFromOutside(model, "x", step);
                    break;
                case 18 when voter != model.Leader && !voter.IsDue:
                    voter.LosePower();
                    break;
                case 19:
                    model.EndTerm(surviving: random.Next(3), learnsOutcome: random.Next(2) == 0);
                    model.Elect(voter);
                    model.Current.IsQuorumDistant = random.Next(2) == 0;
                    model.Current.PipelinesAppends = model.Current.IsQuorumDistant || seed % 2 == 0;
                    break;
            }

            Assert.True(Number(model, "x", "chip") is not { } chip || chip != Number(model, "y", "chip"));
        }

        model.Settle();
        AssertOutcomes(model, clients);
        foreach (var key in keys) Assert.Single(model.Voters.Select(voter => (voter.Database.Read(key), voter.Database.Row(key)!.Latest)).Distinct());

        LocalWrite[] TransactionAt(int step)
        {
            var last = random.Next(2) == 0 && model.Leader.Database.Row("checked") is { } read
                ? Update("checked", ("n", Number(model, "checked", "n") + 1)) with { Condition = WriteCondition.AtVersion(read.Latest.Version) }
                : Update(keys[random.Next(2, 4)], ("chip", random.Next(4)));
            return [Insert($"t{step}"), Update("sum", ("n", Add(1))) with { HasAdds = true }, last];
        }
    }

    private static void AssertOutcomes(CommitModel model, List<CommitModel.Client> clients)
    {
        var (applied, conditional) = (0, 0);
        foreach (var attempts in clients.GroupBy(client => client.Request.Name!.Text))
        {
            var outcomes = attempts.Select(client => client.Outcome).ToHashSet();
            var isStored = model.Leader.Database.Read(attempts.Key) is not null;
            Assert.Subset(new HashSet<string> { "written", "refused", "redirected", "unknown" }, outcomes);
            Assert.True(isStored ? outcomes.Overlaps(["written", "unknown"]) : !outcomes.Contains("written"), attempts.Key);
            if (!isStored) continue;
            Assert.DoesNotContain(attempts, client => client is { Outcome: "refused", Request.Name.IsInDoubt: true });
            applied++;
            if (attempts.First().Request.Writes[^1].Condition is not null) conditional++;
        }

        Assert.Equal(applied, Number(model, "sum", "n"));
        Assert.Equal(conditional, Number(model, "checked", "n"));
    }

    private static int? Number(CommitModel model, string key, string attribute) =>
        model.Leader.Database.Read(key)?.Split(' ').Select(pair => pair.Split('=')).FirstOrDefault(pair => pair[0] == attribute) is [_, var value]
            ? int.Parse(value, provider: null) : null;

    /// <summary>A Harper node does not ask the leader.</summary>
    private static void WriteFromOutside(CommitModel model, string key, int note)
    {
        var version = model.Voters.Max(voter => ++voter.Database.Now);
        foreach (var voter in model.Voters) voter.Database.Receive(Outsider, version, null, Patch(key, ("note", note)));
    }

    private CommitModel.Client Evaluate(LocalWrite write)
    {
        var client = _model.Propose(null, write);
        _model.Leader.Step();
        return client;
    }

    private void AssertEverywhere(string row)
    {
        _model.Settle();
        Assert.All(_model.Voters, voter => Assert.Equal(row, voter.Database.Read("a")));
    }
}
