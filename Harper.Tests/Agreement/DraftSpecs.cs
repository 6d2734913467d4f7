using Harper.Core.Agreement;
using Harper.Core.Backups;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Membership;
using Harper.Core.Operations;
using Harper.Core.Records;
using Harper.Core.Residency;
using Harper.Core.Schema;
using Harper.Core.Sessions;
using Harper.Core.Transactions;
using Harper.Core.Values;
using Harper.Tests.Support;
using Xunit;
using static Harper.Tests.Support.Records;

namespace Harper.Tests.Agreement;

/// <summary>How the leader's writer judges the writes to agreed tables, and how its decisions become changes (rule 39).</summary>
public sealed class DraftSpecs : IDisposable
{
    private static readonly TableName Cats = new("cats");
    private static readonly NodeName Other = new("other");
    private static readonly AttributeDefinition Chip = new(0, "chip", Indexed: true) { IsUnique = true };

    private readonly TestDatabase _leader = new(withTable: false);
    private Stamp _last = new(0, AgreedOrigin.Of(Guid.NewGuid()));

    public DraftSpecs() => _leader.CreateTable(TestDatabase.Dogs, Agreed);

    public void Dispose() => _leader.Dispose();

    [Fact]
    public void A_decision_should_wait_for_no_second_sync_and_be_on_the_disk_once_a_snapshot_asks()
    {
        var disk = (Harper.Core.Storage.Memory.MemoryStore)_leader.Store;
        Decide(Insert("a"));
        Assert.NotEqual(0, disk.Unsynced);

        _leader.Commit<CommitResult.Maintained>(new CommitRequest.Sync());
        disk.LosePower();
        Assert.Equal("id=a", _leader.Read("a"));
    }

    [Fact]
    public void A_draft_should_let_each_write_see_those_before_it_and_leave_nothing_behind()
    {
        var create = Local(WriteMode.Put, "a", ("x", 1)) with { Condition = WriteCondition.New };
        var drafted = Draft([create], [create, Insert("b")], [Update("a", ("y", 2))]);

        Assert.Equal(["Written", "RecordExists", "Written"], drafted.Results.Select(Outcome));
        Assert.True(_leader.Read("a") is null && _leader.Log().IsEmpty && _leader.Table.Find("x") is null);
        Apply(drafted);
        Assert.Equal("id=a x=1 y=2", _leader.Read("a"));
        Assert.Null(_leader.Read("b"));
        Assert.All(_leader.Log(), entry => Assert.Equal(_last.Origin, entry.Stamp.Origin));
    }

    [Fact]
    public void A_draft_should_be_refused_unless_the_database_has_exactly_the_last_decision()
    {
        var older = _last;
        Decide(Insert("a"));
        foreach (var basis in new[] { older, _last with { Version = _last.Version + 1 } })
            Assert.Equal("Gap", Outcome(_leader.Commit(new CommitRequest.Draft([new([Insert("b")], null)], basis, _leader.Now))));
    }

    [Fact]
    public void An_addition_should_travel_as_its_sum()
    {
        Decide(Insert("a", ("n", 5)));
        var add = Update("a", ("n", Add(2))) with { HasAdds = true };
        var drafted = Draft([add], [add]);

        Assert.Equal(["id=a n=7", "id=a n=9"], drafted.Transactions.Select(transaction => Text(transaction.Changes.Single().Value)));
    }

    [Fact]
    public void A_unique_value_should_belong_to_one_living_record()
    {
        var (one, two) = (new string('x', 5000) + "1", new string('x', 5000) + "2");
        Assert.Equal("Written", Decide(Insert("a", ("chip", one)), Insert("b", ("chip", two)), Insert("c", ("chip", null)), Insert("d", ("chip", null))));
        Assert.Equal("RecordExists", Decide(Insert("e", ("chip", one))));
        Assert.Equal("RecordExists", Decide(Update("b", ("chip", one))));
        Assert.Equal("RecordExists", Decide(Insert("e", ("chip", 3)), Insert("f", ("chip", 3))));
        Assert.Equal("InvalidValue", Decide(Insert("e", ("chip", new byte[] { 0x92, 1, 0x91, 2 }))));
        Assert.Equal("Written", Decide(Update("a", ("chip", one))));
        Assert.Equal("Written", Decide(Update("a", ("chip", two)), Update("b", ("chip", one))));
        Assert.Equal("Written", Decide(Delete("a"), Insert("e", ("chip", two)) with { ExpiresAt = _leader.Now + 10 }));
        Assert.Equal("RecordExists", Decide(Insert("f", ("chip", two))));
        _leader.Now += 11;
        Assert.Equal("Written", Decide(Insert("f", ("chip", two))));
    }

    [Fact]
    public void A_unique_value_should_be_seen_before_the_index_has_it()
    {
        var first = Draft(
            [Insert("a", ("chip", 1))], [Insert("b", ("chip", 1))], [Insert("c", ("chip", 2)), Insert("d", ("chip", 1))], [Insert("e", ("chip", 2))]);
        Assert.Equal(["Written", "RecordExists", "RecordExists", "Written"], first.Results.Select(Outcome));

        var decision = DecisionOf(first);
        var next = new CommitRequest.Draft([new([Insert("f", ("chip", 2))], null)], decision.Last, _leader.Now);
        var results = _leader.Engine.Commit([.. decision.CommitsFor(_leader.Engine.Catalog, 0)!, next], _leader.Now).Results;
        Assert.Equal("RecordExists", Outcome(((CommitResult.Drafted)results[^1]).Results.Single()));
    }

    [Fact]
    public void Versions_should_follow_the_time_of_the_cluster_and_be_taken_by_a_node_whose_clock_is_behind()
    {
        var time = _leader.Now;
        _leader.Now += 3_600_000;
        _leader.CreateTable(Cats);
        _leader.Write(Insert("a") with { Table = Cats });
        var drafted = _leader.Commit<CommitResult.Drafted>(new CommitRequest.Draft([new([Insert("a")], null)], _last, time + 5));
        Assert.Equal(time + 5, drafted.Transactions.Single().Stamp.Version);

        using var slow = Follower();
        slow.Now = 1;
        foreach (var commit in DecisionOf(drafted).CommitsFor(slow.Engine.Catalog, 0)!) slow.Commit(commit);
        Assert.Equal("id=a", slow.Read("a"));
    }

    [Fact]
    public void A_leader_whose_clock_is_ahead_should_not_give_away_a_key_that_has_yet_to_expire()
    {
        var time = _leader.Now;
        Decide(Insert("a", ("chip", 1)) with { ExpiresAt = time + 10_000 });
        _leader.Now += 50_000;
        _leader.Commit<CommitResult.Maintained>(new CommitRequest.Evict(TestDatabase.Dogs, 10));

        var again = new CommitRequest.Draft([new([Insert("a") with { Condition = WriteCondition.New }], null)], _last, time + 5);
        Assert.Equal("RecordExists", Outcome(_leader.Commit<CommitResult.Drafted>(again).Results.Single()));
        _leader.Now += 120_000;
        Assert.Equal(new CommitResult.Maintained(1), _leader.Commit(new CommitRequest.Evict(TestDatabase.Dogs, 10)));
    }

    [Fact]
    public void A_decision_should_wait_for_its_table_and_never_enter_a_younger_one_of_that_name()
    {
        var decision = DecisionOf(Draft([Insert("a")]));
        using var anew = new TestDatabase(withTable: false) { Now = _leader.Now + 1000 };
        Assert.Null(decision.CommitsFor(anew.Engine.Catalog, 0));
        anew.CreateTable(TestDatabase.Dogs, Agreed);
        Assert.Null(decision.CommitsFor(anew.Engine.Catalog, 0));
    }

    [Fact]
    public void The_writer_should_refuse_a_local_write_and_note_one_that_another_node_made_by_itself()
    {
        Assert.Equal("Overloaded", Outcome(_leader.Commit(new CommitRequest.Local([Insert("a")], null))));
        Decide(Insert("a"));
        _leader.Commit(TestDatabase.Remote(Other, _leader.Now - 1, 0, Put("older")));
        Assert.Empty(_leader.Engine.Counts.Undecided);

        _leader.Commit(TestDatabase.Remote(Other, _leader.Now + 30_000, null, Put("a", ("x", 1))));
        var (place, write) = Assert.Single(_leader.Engine.Counts.Undecided);
        Assert.Equal((TestDatabase.Dogs, Other, "\"a\""), (place.Table, place.Origin, write.Key));
        Decide(Update("a", ("x", 2)));
        Assert.Equal("id=a x=2", _leader.Read("a"));
    }

    [Fact]
    [RaisesAlarm("before the table was agreed, and another record has its unique value")]
    public void A_write_from_before_the_agreement_should_be_noted_if_it_brings_a_unique_value_that_is_taken()
    {
        Decide(Insert("a", ("chip", 1)));
        _leader.Commit(TestDatabase.Remote(Other, _leader.Now - 2, 0, Put("free", ("chip", 2))));
        Assert.Empty(_leader.Engine.Counts.Undecided);

        _leader.Commit(TestDatabase.Remote(Other, _leader.Now - 1, null, Put("twin", ("chip", 1))));
        Assert.Contains("\"twin\"", Assert.Single(_leader.Engine.Counts.Undecided).Value.Describe(DatabaseName.Data, TestDatabase.Dogs, Other));
    }

    [Fact]
    public void A_table_should_stay_agreed_over_a_start_and_become_so_on_a_peer_that_has_declared_it_otherwise()
    {
        using var peer = new TestDatabase(self: Other, withTable: false);
        peer.CreateTable(TestDatabase.Dogs, spec => spec with { SchemaDefined = true, Attributes = [new(0, "chip")] });
        Announce(peer);
        peer.Reopen();

        Assert.Equal(_leader.Table.AgreedSince, peer.Table.AgreedSince);
        Assert.True(peer.Table.Find("chip") is { IsUnique: true, Indexed: true });
        peer.Commit(new CommitRequest.Schema([new SchemaEdit.EnsureTable(TableSpec.Of(peer.Table), Declared: true)]));
        Assert.True(peer.Table.IsAgreed);
    }

    [Fact]
    public void A_node_that_has_missed_the_drop_of_a_unique_attribute_should_have_no_write_judged_without_that_rule()
    {
        using var missed = Follower();
        _leader.Commit<CommitResult.SchemaChanged>(new CommitRequest.Schema([new SchemaEdit.DropAttribute(TestDatabase.Dogs, "chip")]));
        var proposal = Proposal.Of(missed.Engine.Catalog, new CommitRequest.Local([Insert("b", ("chip", 1))], "me"));
        Assert.Contains("@unique on 'chip'", proposal.Lack(_leader.Engine.Catalog), StringComparison.Ordinal);

        Decide(Insert("a", ("chip", 1)));
        var announced = SchemaAnnouncement.Of(missed.Engine.Catalog, TableFilter.All, withOptions: true);
        _leader.Commit(new CommitRequest.Schema(SchemaAnnouncement.Edits(_leader.Engine.Catalog, _leader.Engine.Name, announced)));
        Assert.Equal((null, "RecordExists"), (proposal.Lack(_leader.Engine.Catalog), Decide(Insert("b", ("chip", 1)))));
    }

    [Fact]
    public void A_restore_to_a_time_should_give_an_agreed_table_with_its_decided_records()
    {
        var declared = Agreed(TableSpec.Of(_leader.Table)) with { SchemaDefined = true };
        _leader.Commit(new CommitRequest.Schema([new SchemaEdit.EnsureTable(declared, Declared: true)]));
        Decide(Insert("a", ("chip", 1)));
        _leader.Now += 1000;
        Decide(Insert("b", ("chip", 2)));
        using var restored = new TestDatabase(withTable: false);
        LogReplay.Run(restored.Engine, _leader.Engine, _leader.Now - 500, TestContext.Current.CancellationToken);

        Assert.Equal(("chip=1 id=a", null), (restored.Read("a"), restored.Read("b")));
        Assert.True(restored.Table is { IsAgreed: true, HasUnique: true });
    }

    [Fact]
    public void What_cannot_be_agreed_should_be_refused_by_name()
    {
        var cats = new TableSpec(Cats, "id", []);
        var everywhere = ResidencyRule.Parse("""{"replicateTo":1}""");
        Assert.Contains("consistency: \"cluster\"", Refusal(new SchemaEdit.CreateTable(cats with { Attributes = [Chip] })));
        Assert.Contains("stay on this node", Refusal(new SchemaEdit.CreateTable(Agreed(cats) with { Replicate = false })));
        Assert.Contains("spread", Refusal(new SchemaEdit.CreateTable(Agreed(cats) with { Residency = new TableResidency(everywhere) })));
        Assert.Contains("spread", Refusal(new SchemaEdit.Spread(TestDatabase.Dogs, everywhere)));

        _leader.CreateTable(Cats);
        _leader.Write(Insert("a", ("chip", 1)) with { Table = Cats }, Insert("b", ("chip", 1)) with { Table = Cats });
        Assert.Contains("\"a\" and \"b\"", Refusal(new SchemaEdit.EnsureTable(Agreed(cats), Declared: true)));
        Assert.False(_leader.Engine.Catalog.Find(Cats)!.IsAgreed);

        string Refusal(SchemaEdit edit) => _leader.Commit<CommitResult.Rejected>(new CommitRequest.Schema([edit])).Message;
    }

    [Fact]
    public void A_transaction_should_write_one_kind_of_table_and_may_check_the_other()
    {
        _leader.CreateTable(Cats);
        var (dog, cat) = (Insert("a"), Insert("a") with { Table = Cats });
        WriteSplit? Split(params LocalWrite[] writes) => WriteSplit.Of(_leader.Engine.Catalog, new CommitRequest.Local([.. writes], null));
        static LocalWrite Check(LocalWrite write) => write with { Mode = WriteMode.Check, Condition = WriteCondition.New };

        Assert.Null(Split(cat, dog with { Mode = WriteMode.Publish }));
        Assert.Contains("'dogs'", Assert.Throws<OperationError>(() => Split(Check(dog), cat, dog)).Message);
        Assert.True(Split(Check(dog)) is { Here: null, WritesHere: false });
        Assert.True(Split(Check(dog), cat) is { WritesHere: true, ByCluster.Writes: [{ Mode: WriteMode.Check }] });
        Assert.True(Split(Check(cat), dog) is { WritesHere: false, Here.Writes: [{ Condition: not null }], ByCluster.Writes: [{ Condition: null }, _] });
    }

    [Fact]
    public void An_original_should_get_decided_changes_with_those_of_the_node_that_it_asks()
    {
        Decide(Insert("a"));
        var had = _leader.Engine.Positions.Head;
        Decide(Insert("b"));
        var plan = new SendPlan(0, [KeyValuePair.Create(TestDatabase.Self, had)], ByVersion: false, OnlyStarts: true, [], [], TableFilter.All)
        {
            Carrier = TestDatabase.Self,
        };
        var sent = new LogSelection(plan, TestDatabase.Self).Select(_leader.Engine.ReadLog(0, int.MaxValue), _leader.Engine.Catalog, [], drained: true).Send;

        Assert.Equal(_last, Assert.Single(sent).Stamp);
        Assert.False((plan with { Starts = [KeyValuePair.Create(Other, had)] }).Wants(_last.Origin));
    }

    [Theory]
    [InlineData(0, 10.0, -20.0)]
    [InlineData(0, 3.6e6, 10.0)]
    [InlineData(-3.6e6, -3.6e6, -3.7e6)]
    [InlineData(3.6e6, 3.6e6, 3.7e6)]
    [InlineData(0, 3.6e6)]
    [InlineData(-3.6e6, -3.6e6)]
    public void The_leader_should_go_by_the_middle_clock(double correction, params double[] others) => Assert.Equal(correction, ClockVote.Correction(others));

    [Fact]
    public void A_twin_that_comes_in_a_copy_should_raise_an_alarm()
    {
        Decide(Insert("a", ("chip", 1)));
        Copy(_leader, "single", 2);
        Assert.Empty(_leader.Engine.Counts.Undecided);
        Copy(_leader, "twin", 1);
        Assert.True(Assert.Single(_leader.Engine.Counts.Undecided).Value is { IsTwin: true, Key: "\"twin\"" });
    }

    /// <param name="order">d: the decided drop, a: the announcement of the next table, w: a write to that.</param>
    [Theory]
    [InlineData("daw")]
    [InlineData("dwa")]
    [InlineData("awd")]
    [InlineData("wda")]
    [InlineData("wa")]
    public void A_node_that_was_away_should_end_with_the_records_of_the_next_table_in_any_order(string order)
    {
        using var away = Follower();
        Copy(away, "old", 1);
        var stale = SchemaAnnouncement.Spec(SchemaAnnouncement.Of(away.Engine.Catalog, TableFilter.All, withOptions: true).Single());
        var drop = new CommitRequest.Schema([new SchemaEdit.EndTable(TestDatabase.Dogs, _leader.Now += 1000, _leader.Table.Born)]);
        _leader.Commit(drop);
        _leader.CreateTable(TestDatabase.Dogs, spec => spec with { IsAgreed = true });
        _leader.Commit(new CommitRequest.Schema([new SchemaEdit.EnsureTable(stale, Declared: false)]));
        Assert.False(_leader.Table.HasUnique);
        var write = new CommitRequest.Remote(Draft([Insert("new")]).Transactions.Single(), 0, TestDatabase.Self, FromOriginal: false, null);
        away.Now += 86_400_000;
        foreach (var step in order)
        {
            if (step == 'a') Announce(away);
            else away.Commit(step == 'd' ? drop : write);
        }

        away.Reopen();
        Copy(away, "copied", 2);
        Assert.Equal((null, null, "id=new"), (away.Read("old"), away.Read("copied"), away.Read("new")));
    }

    [Fact]
    public void A_first_attempt_should_not_run_after_its_refused_repeat_was_forgotten_while_nothing_was_written()
    {
        var (names, refusal) = (new DecidedNames(), new Verdict(_last, new CommitResult.Rejected(CommitRejection.ConditionFailed, "no")).Write());
        for (var time = 5000; time < 7000; time++)
        {
            var repeat = new WriteName($"{time}", time == 5500 ? long.MaxValue : time, IsInDoubt: true);
            names.Take(Decision.Read(new Decision(DatabaseName.Data, _last, _last, "group", 0) { Names = [new(repeat, refusal)], Time = time }.With([]).Bytes));
        }

        Assert.True(names.MayHaveForgotten(new WriteName("5000", 5000, IsInDoubt: false)));
        Assert.False(names.MayHaveForgotten(new WriteName("next", 7000, IsInDoubt: false)));
    }

    /// <summary>Merges a row that was written before the table was agreed.</summary>
    private static void Copy(TestDatabase into, string key, int chip) =>
        into.Commit(new CommitRequest.BlobRows([new CopiedChange(Put(key, ("chip", chip)), new Stamp(1000, new NodeName("elder")))], new NodeName("elder")));

    private static TableSpec Agreed(TableSpec spec) => spec with { IsAgreed = true, Attributes = [Chip] };

    private static string Outcome(CommitResult result) => result is CommitResult.Rejected rejected ? rejected.Reason.ToString() : result.GetType().Name;

    private TestDatabase Follower()
    {
        var follower = new TestDatabase(self: Other, withTable: false);
        Announce(follower);
        return follower;
    }

    private void Announce(TestDatabase peer) => peer.Commit(new CommitRequest.Schema(
        SchemaAnnouncement.Edits(peer.Engine.Catalog, peer.Engine.Name, SchemaAnnouncement.Of(_leader.Engine.Catalog, TableFilter.All, withOptions: true))));

    /// <summary>Each transaction takes the form in which it travels to the leader.</summary>
    private CommitResult.Drafted Draft(params LocalWrite[][] transactions)
    {
        var proposals = transactions.Select(writes => Proposal.Of(_leader.Engine.Catalog, new CommitRequest.Local([.. writes], "me")).Write());
        return _leader.Commit<CommitResult.Drafted>(
            new CommitRequest.Draft([.. proposals.Select(bytes => Proposal.Read(bytes.Span, new ShapeCache()).Request)], _last, _leader.Now));
    }

    private Decision DecisionOf(CommitResult.Drafted drafted) =>
        Decision.Read(new Decision(_leader.Engine.Name, _last, drafted.Transactions[^1].Stamp, "group", drafted.Since).With(drafted.Transactions).Bytes);

    private void Apply(CommitResult.Drafted drafted)
    {
        var decision = DecisionOf(drafted);
        foreach (var commit in decision.CommitsFor(_leader.Engine.Catalog, _last.Version)!) _leader.Commit<CommitResult.Applied>(commit);
        _last = decision.Last;
    }

    private string Decide(params LocalWrite[] writes)
    {
        var drafted = Draft(writes);
        if (!drafted.Transactions.IsEmpty) Apply(drafted);
        return Outcome(Verdict.Read(new Verdict(_last, drafted.Results.Single()).Write().Span).Result);
    }
}
