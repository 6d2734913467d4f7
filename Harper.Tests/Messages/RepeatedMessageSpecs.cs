using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Membership;
using Harper.Core.Messages;
using Harper.Core.Sessions;
using Harper.Core.TransactionLog;
using Harper.Core.Transactions;
using Harper.Tests.Support;
using Xunit;
using static Harper.Tests.Messages.MessageScenes;

namespace Harper.Tests.Messages;

/// <summary>Each message enters the log once, by whichever ways it comes (rule 36), and a reader's place holds on other nodes.</summary>
public sealed class RepeatedMessageSpecs : IDisposable
{
    /// <summary>The version of the record, which 4.7 gives to all of its messages.</summary>
    private const double OfRecord = 500;

    private static readonly NodeName A = new("a"), Old = new("old"), Relay = new("relay"), Five = new("five");
    private readonly TestDatabase _here = new(), _there = new(self: A);

    public void Dispose()
    {
        _here.Dispose();
        _there.Dispose();
    }

    [Fact]
    public void Equal_messages_of_47_should_all_count_and_those_behind_the_cursor_should_not_come_again_after_a_restart()
    {
        var run = Run(true, Old, 900_000);
        Direct(_here, run, 900_100, 1, 1);
        Direct(_here, run, null, 1, 2, 1);
        _here.Reopen();

        run = Run(true, Old, 900_100);
        Direct(_here, run, null, 1);
        Direct(_here, run, 900_200, 2, 1, 1);
        Direct(_here, run, 900_300, 1);
        Direct(_here, Run(true, Old, 900_300), 900_400, 1);
        Assert.Equal([1, 1, 1, 2, 1, 1, 1, 1], Numbers(_here.Heard()));
        Assert.Null(_here.Row("k"));
    }

    [Fact]
    public void A_run_that_begins_before_the_cursor_should_bring_only_what_is_new()
    {
        var run = Run(true, Old, 900_000);
        Direct(_here, run, 900_100, 1);
        Direct(_here, run, 900_200, 2, 2);
        Direct(_here, Run(true, Old, 900_100), 900_300, 2, 2, 2);
        Assert.Equal([1, 2, 2, 2], Numbers(_here.Heard()));
    }

    [Fact]
    public void Messages_in_a_piece_of_a_transaction_from_the_future_should_wait_and_change_no_row()
    {
        var ahead = _here.Now + 100_000_000;
        var piece = TestDatabase.FromOriginal(A, A, ahead, null, Records.Put("k", ("x", 1)), Says("k", 1), Says("k", 2), Says("other", 3));
        _here.Commit(piece with { FromOriginal = false, IsPiece = true });
        Assert.Empty(_here.Heard());

        _here.Now = ahead;
        _here.Commit(new CommitRequest.ReleaseQuarantine());
        Assert.Null(_here.Row("other"));
        Assert.Equal("id=k x=1", _here.Read("k"));
        Assert.Equal([1, 2, 3], Numbers(_here.Heard()));
    }

    [Fact]
    public void A_put_and_the_messages_that_bear_its_version_should_both_be_taken()
    {
        var put = TestDatabase.FromOriginal(Old, Old, 900_000, 900_100, Records.Put("k", ("x", 1)), Says("k", 1));
        _here.Commit(put with { Run = Run(true, Old, 899_000) });
        Assert.Equal(("id=k x=1", 900_000), (_here.Read("k"), _here.Engine.Positions.Through[Old]));
        Assert.Equal([1], Numbers(_here.Heard()));
    }

    [Fact]
    public void Messages_of_47_should_come_once_while_one_of_ours_stands_in_for_it()
    {
        var (ofHere, ofThere) = (Run(true, Old, 900_000), Run(true, Old, 900_000));
        Direct(_here, ofHere, 900_100, 1);
        Direct(_here, ofHere, 900_200, 1);
        Direct(_there, ofThere, 900_100, 1);
        Direct(_there, ofThere, null, 1);
        Direct(_there, ofThere, 900_300, 1, 2);
        PassOn();
        PassOn();
        Assert.Equal([1, 1, 1, 2], Numbers(_here.Heard()));

        Direct(_here, Run(true, Old, 900_200), 900_400, 1, 2, 3);
        Assert.Equal([1, 1, 1, 2, 3], Numbers(_here.Heard()));
    }

    /// <summary>Two nodes that stand in for each other would pass a message that they log again back and forth for ever.</summary>
    [Theory]
    [InlineData(900_200d)]
    [InlineData(null)]
    public void Messages_of_47_that_come_back_in_another_order_should_be_known(double? position)
    {
        var ofThere = Run(true, Old, 900_000);
        Direct(_there, ofThere, 900_100, 1);
        Direct(_there, ofThere, position, 2);
        Direct(_there, ofThere, position + 100, 3);
        PassOn();
        PassOn(isReversed: true);
        Assert.Equal([1, 2, 3], Numbers(_here.Heard()));
    }

    [Fact]
    public void A_node_should_know_after_a_restart_how_far_a_relay_has_brought_the_messages_of_47()
    {
        Direct(_there, Run(true, Old, 900_000), 900_100, 1);
        PassOn();
        _here.Reopen();
        Assert.Equal(900_100, RelayedMessages.Had(_here.Engine.Positions)[Old]);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_relay_should_send_confirmed_messages_of_47_that_a_node_lacks_also_after_a_copy_of_added_tables(bool addsTables)
    {
        var (ofHere, ofThere) = (Run(true, Old, 900_000), Run(true, Old, 900_000));
        Direct(_here, ofHere, 900_100, 1);
        Direct(_there, ofThere, 900_100, 1);
        Direct(_there, ofThere, 900_200, 2);
        _there.Now += 600_000;
        _there.Write(Records.Insert("later"));
        var positions = _there.Engine.Positions with { Confirmed = [new(TestDatabase.Self, _there.Engine.Positions.Head)] };

        var request = RequestPlanner.ForOurs(TestDatabase.Self, A, _here.Engine.Positions with { Through = positions.Through }, TableFilter.All, [], null, false, null);
        var context = new SendingContext(A, Guid.Empty, TestDatabase.Self, DatabaseName.Data, true, true, TableFilter.All);
        var answer = SendPlanner.Plan(context, context.Peer, PeerKind.Ours, request, positions, added: addsTables ? TableFilter.Only([new("cats")]) : null);
        var plan = addsTables ? Assert.IsType<SendAnswer.Copy>(answer).Plan.Then : Assert.IsType<SendAnswer.Stream>(answer).Plan;
        var sent = new LogSelection(plan, A).Select(_there.Engine.ReadLog(plan.After, int.MaxValue), _there.Engine.Catalog, positions.Floor, true).Send;
        Assert.Equal([2], Numbers(Heard(sent.SelectMany(entry => entry.Changes))));
    }

    [Fact]
    public void Messages_of_ours_that_47_has_relayed_should_not_come_again_from_their_origin()
    {
        var direct = Run(false, A, 0);
        _here.Commit(TestDatabase.Remote(A, 999_000, 0, Says("k", 1)) with { Run = direct });
        _here.Commit(TestDatabase.FromOriginal(A, Relay, OfRecord, 999_300, Says("k", 1), Says("k", 2), Says("k", 2)) with { Run = Run(true, A, 879_000) });
        Assert.Equal([1, 2, 2], Numbers(_here.Heard()));

        direct = direct.Again();
        foreach (var version in (int[])[999_100, 999_200, 999_400])
            _here.Commit(TestDatabase.Remote(A, version, _here.Engine.Positions.Through[A], Says("k", 2)) with { Run = direct });
        Assert.Equal([1, 2, 2, 2], Numbers(_here.Heard()));
        Assert.Empty(_here.Engine.Positions.Seen);
    }

    [Fact]
    public void Messages_of_v5_should_be_known_by_their_versions()
    {
        foreach (var versions in (int[][])[[999_000, 999_100], [999_000, 999_100, 999_050, 999_200]])
        {
            var run = Run(false, Five, 1);
            foreach (var version in versions)
                _here.Commit(TestDatabase.FromOriginal(Five, Five, version, version, Says("k", 7), Says("k", 7)) with { Run = run });
        }

        Assert.Equal(8, _here.Heard().Count);
    }

    [Fact]
    public void A_transaction_that_waits_for_its_time_should_publish_then()
    {
        _here.Commit(TestDatabase.Remote(A, _here.Now + 100_000, 0, Says("k", 1)) with { Run = Run(false, A, 0) });
        var place = LogPlace.AtEnd(_here.Engine.Positions);
        Assert.Empty(_here.Heard());

        _here.Now += 100_000;
        _here.Commit(new CommitRequest.ReleaseQuarantine());
        Assert.Equal([1], Read(_here, ref place));
    }

    [Fact]
    public void A_reader_should_go_on_at_another_node_in_the_midst_of_a_transaction_and_of_messages_of_47()
    {
        var place = LogPlace.AtEnd(_here.Engine.Positions);
        var (ofHere, ofThere) = (Run(true, Old, 900_000), Run(true, Old, 900_000));
        _here.Now = _there.Now += 10;
        Direct(_here, ofHere, 900_100, 1, 2);
        _here.Receive(Five, 999_000, 0, Says("k", 10), Says("k", 11));
        Assert.Equal([1, 2, 10], Read(_here, ref place, most: 3));

        _there.Receive(Five, 999_000, 0, Says("k", 10), Says("k", 11));
        Direct(_there, ofThere, 900_200, 1, 2, 3);
        Assert.Equal([11, 3], Read(_there, ref place));
        Assert.Empty(Read(_there, ref place));

        // The node that the reader comes back to is behind it.
        Assert.Empty(Read(_here, ref place).Except([1, 2]));
        Direct(_here, ofHere, 900_300, 4);
        Assert.Equal([4], Read(_here, ref place));
    }

    private static MessageRun Run(bool isUnversioned, NodeName origin, double start) => new(isUnversioned, [(origin, start)]);

    private static void Direct(TestDatabase to, MessageRun run, double? position, params int[] numbers) =>
        to.Commit(TestDatabase.FromOriginal(Old, Old, OfRecord, position, [.. numbers.Select(number => Says("k", number))]) with { Run = run });

    private static List<int> Read(TestDatabase database, ref LogPlace place, int most = int.MaxValue)
    {
        (place, var after) = LogPlace.Parse(place.ToString())!.OpenIn(database.Engine.Positions, database.Engine.ReadLog);
        var found = new List<LoggedChange>();
        foreach (var entry in database.Log(after))
        {
            for (var index = 0; index < entry.Changes.Length && found.Count < most; index++)
            {
                if (place.IsNew(entry, index)) found.Add(entry.Changes[index]);
                place = place.After(entry, index);
            }

            if (found.Count == most) break;
            place = place.After(entry);
        }

        return Numbers(Heard(found));
    }

    /// <summary>The other node relays all that it has of the original.</summary>
    private void PassOn(bool isReversed = false)
    {
        var (run, entries) = (Run(false, Old, 0), _there.Log().Where(entry => double.IsNaN(entry.Previous)));
        foreach (var entry in isReversed ? entries.Reverse() : entries)
        {
            var transaction = new Transaction(entry.Stamp, null, [.. entry.Changes.Select(logged => logged.Change)]);
            _here.Commit(new CommitRequest.Remote(transaction, entry.Previous, A, FromOriginal: false, null) { Run = run });
        }
    }
}
