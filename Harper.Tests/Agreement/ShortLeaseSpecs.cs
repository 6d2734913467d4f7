using System.Collections.Immutable;
using Harper.Core.Agreement;
using Harper.Core.Consensus;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Records;
using Harper.Core.Schema;
using Harper.Core.Transactions;
using Harper.Core.Values;
using Xunit;

namespace Harper.Tests.Agreement;

public sealed class ShortLeaseSpecs
{
    private static readonly CommitLimits Limits = CommitLimits.Default;
    private static readonly TableName Item = new("item"), Stock = new("stock");
    private static readonly Stamp Last = new(7, new NodeName("origin"));
    private static readonly long Idle = Limits.IdleTableMs;

    private readonly GrantedShortLeases _leader = new(Limits, inheritedUntilMs: 0);
    private readonly HeldShortLease _follower = new(Limits);

    [Fact]
    public void Only_a_table_that_is_known_to_be_idle_should_be_leased()
    {
        Assert.Empty(_leader.Grant([Item, Stock], 0));
        _leader.OnCommitted(_leader.BeginWrite(WriteTo(Stock), 1).Number);
        Assert.Empty(_leader.Grant([Item, Stock], Idle - 1));
        Assert.Equal([Item], _leader.Grant([Item, Stock], Idle));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_write_in_flight_should_prevent_a_lease(bool isWatched)
    {
        if (isWatched) _leader.Grant([Item], 0);
        var write = _leader.BeginWrite(WriteTo(Item), 0);
        _leader.Grant([Item], 0);
        Assert.Empty(_leader.Grant([Item], 10 * Idle));
        _leader.OnCommitted(write.Number);
        Assert.Equal([Item], _leader.Grant([Item], 10 * Idle));
    }

    [Fact]
    public void Only_a_write_to_a_leased_table_or_to_the_schema_should_wait()
    {
        foreach (var written in (TableName[])[Item, HiddenTables.Schema])
        {
            var leader = new GrantedShortLeases(Limits, inheritedUntilMs: 0);
            leader.Grant([Item], 0);
            leader.Grant([Item], Idle);
            Assert.Equal(0, leader.BeginWrite(WriteTo(Stock), Idle + 1).NotBeforeMs);
            Assert.Equal(Idle + Limits.ShortLeaseExpiryMs, leader.BeginWrite(WriteTo(written), Idle + 2).NotBeforeMs);
        }
    }

    [Fact]
    public void A_write_that_had_to_wait_should_pause_all_leases()
    {
        _leader.Grant([Item, Stock], 0);
        _leader.Grant([Item, Stock], Idle);
        _leader.OnCommitted(_leader.BeginWrite(WriteTo(Stock), Idle).Number);
        Assert.Empty(_leader.Grant([Item], Idle));
        Assert.Empty(_leader.Grant([Item], (2 * Idle) - 1));
        Assert.Equal([Item], _leader.Grant([Item], 2 * Idle));
    }

    [Fact]
    public void A_follower_should_ask_only_for_tables_that_it_reads_often_and_that_were_not_just_refused()
    {
        _follower.BeginRead([Item, Stock], At(1000));
        _follower.BeginRead([Item], At(1001));
        Assert.Equal([Item], _follower.Wanted(1001));
        _follower.OnAnswer([Item], Answer([]), At(1001));
        Assert.Empty(_follower.Wanted(1002));
    }

    [Fact]
    public void A_lease_should_end_by_either_clock_and_cover_only_its_tables()
    {
        _follower.OnAnswer([Item], Answer([Item]), At(1000));
        var end = 1000 + Limits.ShortLeaseMs;
        Assert.Equal(Last, _follower.BeginRead([Item], At(end - 1))?.Last);
        Assert.Null(_follower.BeginRead([Item, Stock], At(1001)));
        Assert.Null(_follower.BeginRead([Item], new LeaseTime(end, 1001)));
        Assert.Null(_follower.BeginRead([Item], new LeaseTime(1001, end)));
    }

    [Fact]
    public void The_tables_should_travel_with_the_request_and_its_answer()
    {
        var call = new LockCall(DatabaseName.Data, new LockRequest(LockStep.Read) { TablesToLease = [Item, Stock] });
        Assert.Equal([Item, Stock], LockCall.Read(call.Write().Span)!.Value.Request.TablesToLease);

        var drop = new TableDrop(Stock, 5, 3);
        var answer = LockGrant.Read(new LockGrant(new ReadIndex(Last, [drop])) { LeasedTables = [Item] }.Write().Span);
        Assert.Equal((false, Last, drop, Item), (answer.IsServed, answer.Index.Last, answer.Index.Drops.Single(), answer.LeasedTables.Single()));
    }

    private static LeaseTime At(long ms) => new(ms, ms);

    private static LockGrant Answer(ImmutableArray<TableName> leased) => new(new ReadIndex(Last, [])) { LeasedTables = leased };

    private static Decision WriteTo(TableName table) => new(DatabaseName.Data, Last, Last, "", 0)
    {
        Transactions = [new Transaction(Last, null, [new Change(table, KeyCodec.FromNumber(1), ChangeKind.Delete, EncodedRecord.Empty)])],
    };
}
