using Harper.Core.Callers;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Membership;
using Harper.Core.Operations;
using Harper.Core.Residency;
using Harper.Core.Routing;
using Harper.Core.Schema;
using Harper.Core.Sessions;
using Harper.Core.TransactionLog;
using Harper.Core.Transactions;
using Harper.Core.Values;
using Harper.Core.Wire;
using Harper.Core.Wire.Control;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Routing;

/// <summary>What one node remembers of a border when tables are dropped and shards change. Shard 1 is inside.</summary>
public sealed class BorderHistorySpecs
{
    private static readonly ResidencyRule Rule = ResidencyRule.Parse("""{"strict":true,"shard":1}""");
    private static readonly NodeName Inside = new("inside"), Outside = new("outside");

    [Fact]
    public void A_node_that_was_inside_for_a_while_should_not_count_as_clean()
    {
        using var database = OfShard(2);
        CreateStrict(database);
        Assert.Equal(0d, CleanSince(database));
        _ = new TestDatabase(database.Store, EngineSettings.Default with { Shard = 1 });
        database.Reopen();
        Assert.Null(CleanSince(database));
    }

    [Fact]
    public void A_strict_table_should_be_as_clean_as_the_dropped_one_of_its_name()
    {
        using var database = OfShard(2);
        CreateStrict(database);
        Drop(database);
        CreateStrict(database);
        Assert.Equal(0d, CleanSince(database));
        Drop(database);
        database.CreateTable(TestDatabase.Dogs);
        Drop(database);
        CreateStrict(database);
        Assert.Null(CleanSince(database));
    }

    [Fact]
    public void The_log_of_a_strict_table_should_stay_inside_when_the_table_is_dropped_and_its_name_used_again()
    {
        using var database = OfShard(1);
        CreateStrict(database);
        var layout = new Layout(Rule, 0, [new(TestDatabase.Self, 1, ""), new(Inside, 1, ""), new(Outside, 2, "")]);
        var routing = new TableRouting(RoutingMode.Filtering, layout, [layout], 0);
        database.Commit<CommitResult.SchemaChanged>(new CommitRequest.Schema([new SchemaEdit.Route(TestDatabase.Dogs, routing)]));
        var record = new RecordBuilder(new ShapeCache(4));
        record.SetText("name", "Rex");
        database.Receive(Inside, ++database.Now, 0, new Change(TestDatabase.Dogs, KeyCodec.FromText("rex"), ChangeKind.Put, record.Build()));
        var plan = new SendPlan(0, [], ByVersion: true, OnlyStarts: false, [], [], TableFilter.All);
        Assert.Equal((1, 0, 0), (Sent(Inside), Sent(Outside), Sent(null)));
        using (var view = database.Engine.OpenView(database.Now))
            Assert.Empty(CopyWalk.Next(view, CopyPlace.Beginning, TableFilter.All, toOurs: false, 10, 1000).Changes);

        Drop(database);
        Assert.Equal((1, 0, 0), (Sent(Inside), Sent(Outside), Sent(null)));
        database.CreateTable(TestDatabase.Dogs);
        Assert.Equal((0, 0), (Sent(Outside), Sent(null)));

        int Sent(NodeName? peer) => new LogSelection(plan, TestDatabase.Self) { Peer = peer }
            .Select(new LogStretch(database.Log(), 0), database.Engine.Catalog, [], drained: true).Send.Sum(sent => sent.Changes.Length);
    }

    [Fact]
    public void A_named_write_that_is_partly_written_should_not_be_offered_for_a_repeat()
    {
        var cause = $"No node answers. {BlindWrites.Remedy(new LocalWrite(TestDatabase.Dogs, KeyCodec.FromNumber(2), WriteMode.Update, EncodedRecord.Empty))}";
        var error = new PartlyWritten([true, false], [], [1], cause).ToError();
        Assert.Equal(WriteOutcomeKind.Untouched, RepeatRules.OutcomeOf(502, EarlierAnswers.CaseOf(502, cause)));
        Assert.Equal(WriteOutcomeKind.Ran, RepeatRules.OutcomeOf(error.Status, error.Case));
    }

    [Fact]
    public void Only_a_node_that_knew_a_border_should_lift_it()
    {
        using TestDatabase member = OfShard(1), away = OfShard(1), joiner = OfShard(2);
        var open = ResidencyRule.Parse("""{"copies":2}""");
        CreateStrict(member);
        Tell(member, away);
        joiner.Now += 10;
        joiner.CreateTable(TestDatabase.Dogs, spec => spec with { Residency = new TableResidency(open, IsFromSchema: true) });
        Tell(joiner, member);
        Tell(member, joiner);
        Assert.Equal((true, true), (member.Table.IsStrict, joiner.Table.IsStrict));

        joiner.Commit<CommitResult.SchemaChanged>(new CommitRequest.Schema([new SchemaEdit.Spread(TestDatabase.Dogs, open)]));
        joiner.Reopen();
        Tell(away, joiner);
        Tell(joiner, member);
        Tell(member, away);
        Assert.All([member, away, joiner], node => Assert.Equal(open.Json, node.Table.Residency!.Rule.Json));

        static void Tell(TestDatabase from, TestDatabase to)
        {
            var frame = new ControlFrame.DbSchema(SchemaAnnouncement.Of(from.Engine.Catalog, TableFilter.All, withOptions: true), DatabaseName.Data);
            var heard = (ControlFrame.DbSchema)ControlFrameCodec.Decode(ControlFrameCodec.Encode(frame), FrameLimits.Default);
            to.Commit<CommitResult.SchemaChanged>(new CommitRequest.Schema(SchemaAnnouncement.Edits(to.Engine.Catalog, DatabaseName.Data, heard.Tables)));
        }
    }

    private static TestDatabase OfShard(int shard) => new(settings: EngineSettings.Default with { Shard = shard }, withTable: false);

    private static void CreateStrict(TestDatabase database) =>
        database.CreateTable(TestDatabase.Dogs, spec => spec with { Residency = new TableResidency(Rule) });

    private static void Drop(TestDatabase database)
    {
        database.Now += 10;
        database.Commit<CommitResult.SchemaChanged>(new CommitRequest.Schema([new SchemaEdit.DropTable(TestDatabase.Dogs)]));
    }

    private static double? CleanSince(TestDatabase database) => ((IDatabaseEngine)database.Engine).CleanSince(database.Table);
}
