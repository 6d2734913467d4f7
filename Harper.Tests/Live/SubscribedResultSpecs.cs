using Xunit;

namespace Harper.Tests.Live;

/// <summary>A subscriber that applies its events has the result of its query, also where no write to its own table tells of the change.</summary>
public sealed class SubscribedResultSpecs(LiveNode node) : IClassFixture<LiveNode>, IAsyncDisposable
{
    private readonly AppliedEvents _reader = new();

    public ValueTask DisposeAsync() => _reader.DisposeAsync();

    [Fact]
    public async Task A_record_should_be_told_as_deleted_when_its_time_has_come_and_not_when_it_was_renewed()
    {
        await PutAsync("/Session/a1", new { user = "a" });
        await PutAsync("/Session/a2", new { user = "a" });
        await FollowAsync("/Session/?user=a&select(id)", """["a1","a2"]""");
        node.Clock.Move(TimeSpan.FromSeconds(60));
        await PutAsync("/Session/a2", new { user = "a" });
        await PutAsync("/Session/a3", new { user = "a" });
        await _reader.UntilAsync("""["a1","a2","a3"]""");

        node.Clock.Move(TimeSpan.FromSeconds(60));
        await _reader.UntilAsync("""["a2","a3"]""");
        node.Clock.Move(TimeSpan.FromSeconds(60));
        await _reader.UntilAsync("[]");
        Assert.Equal(["put a1", "put a2", "put a2", "put a3", "delete a1", "delete a2", "delete a3"], _reader.Told);
    }

    [Theory]
    [InlineData("before", 120, 0)]
    [InlineData("after", 0, 120)]
    public async Task A_record_should_go_although_it_expires_around_a_lost_connection(string user, int away, int later)
    {
        var query = $"/Session/?user={user}&select(user)";
        await PutAsync($"/Session/{user}", new { user });
        await FollowAsync(query, $"[\"{user}\"]");
        await _reader.LeaveAsync();
        node.Clock.Move(TimeSpan.FromSeconds(away));
        await FollowAsync(query, away > 0 ? "[]" : $"[\"{user}\"]");
        if (later > 0)
        {
            await PutAsync($"/Session/{user}2", new { user });
            await _reader.UntilAsync($"[\"{user}\",\"{user}\"]");
        }

        node.Clock.Move(TimeSpan.FromSeconds(later));
        await _reader.UntilAsync("[]");
        Assert.Equal(away > 0, _reader.Told.Contains("reset"));
    }

    [Fact]
    public async Task Records_should_enter_and_leave_with_a_change_of_their_related_record()
    {
        await PutAsync("/Team/red", new { league = "first" });
        await PutAsync("/Team/blue", new { league = "second" });
        await PutAsync("/Player/ann", new { teamId = "red" });
        await PutAsync("/Player/bob", new { teamId = "blue" });
        await FollowAsync("/Player/?team.league=first&select(id)", """["ann"]""");
        await PutAsync("/Team/blue", new { league = "first" });
        await _reader.UntilAsync("""["ann","bob"]""");
        await node.DoAsync("DELETE", "/Team/red");
        await _reader.UntilAsync("""["bob"]""");
        await PutAsync("/Player/ann", new { teamId = "blue" });
        await _reader.UntilAsync("""["ann","bob"]""");
        Assert.Equal(["put ann", "put bob", "delete ann", "put ann"], _reader.Told);
    }

    [Fact]
    public async Task A_selection_should_follow_related_records_that_change_or_move_away()
    {
        await PutAsync("/Team/green", new { league = "third" });
        await PutAsync("/Player/cy", new { name = "Cy", teamId = "green" });
        await FollowAsync("/Team/green?select(id,players{name})", """[{"id":"green","players":[{"name":"Cy"}]}]""");
        await node.DoAsync("PATCH", "/Player/cy", new { name = "Cyd" });
        await _reader.UntilAsync("""[{"id":"green","players":[{"name":"Cyd"}]}]""");
        await _reader.LeaveAsync();
        await node.DoAsync("PATCH", "/Player/cy", new { teamId = "none" });
        await FollowAsync("/Team/green?select(id,players{name})", """[{"id":"green","players":[]}]""");
    }

    [Fact]
    public async Task A_whole_record_should_follow_the_related_record_that_it_always_shows()
    {
        await PutAsync("/Team/gold", new { league = "fourth" });
        await PutAsync("/Fan/eve", new { teamId = "gold" });
        await FollowAsync("/Fan/", await node.DoAsync("GET", "/Fan/"));
        await PutAsync("/Team/gold", new { league = "fifth" });
        var now = await node.DoAsync("GET", "/Fan/");
        Assert.Contains("fifth", now, StringComparison.Ordinal);
        await _reader.UntilAsync(now);
    }

    [Fact]
    public async Task A_record_should_follow_a_related_record_of_another_database_that_comes_and_expires()
    {
        await PutAsync("/Player/di", new { passId = "day" });
        await FollowAsync("/Player/?pass.kind=day&select(id)", "[]");
        await PutAsync("/Pass/day", new { kind = "day" });
        await _reader.UntilAsync("""["di"]""");
        node.Clock.Move(TimeSpan.FromSeconds(120));
        await _reader.UntilAsync("[]");
    }

    [Theory]
    [InlineData("Note")]
    [InlineData("Scripted")]
    public async Task A_limit_should_keep_the_first_records_of_the_sort(string path)
    {
        if (path == "Scripted") _reader.NeedsNoPlace();
        foreach (var rank in new[] { 10, 20, 30 }) await PutAsync($"/Note/{path}{rank}", new { rank, text = path });
        await FollowAsync($"/{path}/?text={path}&sort(-rank)&limit(2)&select(rank)", "[30,20]");
        await PutAsync($"/Note/{path}25", new { rank = 25, text = path });
        await _reader.UntilAsync("[30,25]");
        await node.DoAsync("DELETE", $"/Note/{path}30");
        await _reader.UntilAsync("[25,20]");
    }

    [Fact]
    public async Task Records_that_are_deleted_without_the_log_should_go()
    {
        await PutAsync("/Old/x", new { });
        await FollowAsync("/Old/?select(id)", """["x"]""");
        await node.CallAsync(new { operation = "delete_records_before", table = "Old", date = "2999-01-01" });
        await _reader.UntilAsync("[]");
    }

    private Task<string> PutAsync(string path, object record) => node.DoAsync("PUT", path, record);

    private async Task FollowAsync(string query, string records)
    {
        _reader.Follow(await node.SubscribeAsync(query, _reader.Place is { Length: > 0 } place ? place : null));
        await _reader.UntilAsync(records);
    }
}
