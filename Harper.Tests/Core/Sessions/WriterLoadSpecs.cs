using Harper.Core.Sessions;
using Xunit;

namespace Harper.Tests.Core.Sessions;

/// <summary>Proves that streams send at once while the writer has room, and gather only while writes queue up or messages are too many.</summary>
public sealed class WriterLoadSpecs
{
    private const double CommitMs = 0.3;

    private WriterLoad _load;
    private double _now = 1000, _usedMs;

    [Theory]
    [InlineData(20, 1, 0, false)]
    [InlineData(500, 20, 0, false)]
    [InlineData(5, 1, 0, true)]
    [InlineData(1, 1, 0, true)]
    [InlineData(0.35, 2, 0, true)]
    [InlineData(0.6, 4, SendingPace.LongestPauseMs, true)]
    public void Writes_that_queue_up_should_pause_a_stream_and_steady_ones_bring_patience(double everyMs, int writes, int pauseMs, bool isPatient)
    {
        var pace = SendingPace.Under(Commits(1000, everyMs, writes), records: 1, drained: true);
        Assert.Equal((pauseMs, isPatient), (pace.PauseMs, pace.IsPatient(was: false)));
    }

    [Fact]
    public void A_burst_should_be_delayed_little_and_the_first_write_after_a_rest_not_at_all()
    {
        Commits(1000, everyMs: 0.5, writes: 1);
        Assert.InRange(Commits(40, everyMs: 0.4, writes: 4).PauseMs, 1, SendingPace.LongestPauseMs / 2);
        Assert.Equal(0, Commits(45, everyMs: 0.5, writes: 1).PauseMs);
        Commits(1000, everyMs: 0.4, writes: 4);
        Assert.Equal(default, SendingPace.Under(Commits(1000, everyMs: 1000, writes: 1), records: 1, drained: true));
    }

    [Theory]
    [InlineData(1, 0.3, 0, true), InlineData(2, 1, 0, true), InlineData(2, 0.4, 0, false), InlineData(8, 1, 0, false), InlineData(1, 1, 1, false)]
    public void Many_streams_and_writes_of_other_nodes_should_leave_no_room(int streams, double everyMs, int others, bool hasRoom) =>
        Assert.Equal(hasRoom, Commits(1000, everyMs, writes: 1, others).HasRoom(streams));

    [Fact]
    public void A_node_should_have_no_room_while_other_work_fills_its_cores()
    {
        Assert.False(Commits(1000, everyMs: 1, writes: 1, coreShare: 0.9).HasRoom(streams: 1));
        Assert.True(Commits(100, everyMs: 1, writes: 1, coreShare: 0.5).HasRoom(streams: 1));
    }

    [Fact]
    public void A_node_that_is_idle_or_writes_rarely_should_need_no_look_at_its_machine()
    {
        Assert.False(_load.IsBrisk);
        Assert.True(Commits(1000, everyMs: 1, writes: 1).IsBrisk);
        Assert.False(Commits(1000, everyMs: 4, writes: 1).IsBrisk);
    }

    [Theory]
    [InlineData(1, 0.4, 1000, SendingPace.LongestPauseMs), InlineData(1, 0.4, 60, 0), InlineData(1, 3, 1000, 0), InlineData(4, 0.4, 1000, 0)]
    public void Only_one_client_that_goes_on_writing_back_to_back_should_be_a_bulk_load(int clients, double everyMs, double forMs, int pauseMs)
    {
        for (var (end, turn) = (_now + forMs, 0); _now < end; turn++) _load = _load.After(_now += everyMs, CommitMs, 1, 0, 1, client: turn % clients);
        Assert.Equal(pauseMs, _load.PauseMs);
    }

    [Fact]
    public void A_client_that_waits_for_each_write_on_the_peer_should_seldom_meet_a_pause()
    {
        var paused = 0;
        for (var write = 0; write < 1000; write++)
        {
            _load = _load.After(_now += 1 + _load.PauseMs, CommitMs, 1, 0, 1, client: 1);
            if (_load.PauseMs > 0) paused++;
        }

        Assert.InRange(paused, 1, 100);
    }

    private WriterLoad Commits(double forMs, double everyMs, int writes, int others = 0, double coreShare = 0)
    {
        for (var end = _now + forMs; _now < end;)
            _load = _load.After(_now += everyMs, CommitMs, writes, others, writes + others, _usedMs += coreShare * everyMs);
        return _load;
    }
}
