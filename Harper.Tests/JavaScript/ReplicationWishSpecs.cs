using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.JavaScript;

/// <summary>Code says in its context what a client says in <c>X-Replicate-To</c>.</summary>
[Collection(nameof(Reports))]
public sealed class ReplicationWishSpecs(Reports reports)
{
    /// <summary>The cluster has only one other node.</summary>
    [Theory]
    [InlineData("context.replicatedConfirmation = 2; await Parcel.put('p', {})")]
    [InlineData("await Parcel.put('p', {}); context.replicatedConfirmation = 2")]
    [InlineData("await Parcel.put('p', {}, { replicatedConfirmation: 2 })")]
    [InlineData("context.replicatedConfirmation = 2; await Parcel.put('p', {}); await transaction.commit(context)")]
    [InlineData("await transaction({ replicatedConfirmation: 2 }, () => Parcel.put('p', {}))")]
    [InlineData("context.replicatedConfirmation = 2; await transaction(() => Parcel.put('p', {}))")]
    [InlineData("context.replicatedConfirmation = 2; await server.operation({ operation: 'upsert', table: 'Parcel', records: [{ id: 'p' }] })")]
    [InlineData("context.replicatedConfirmation = 2; await server.operation({ operation: 'sql', sql: `INSERT INTO Parcel (id) VALUES ('p')` })")]
    [InlineData("context.replicatedConfirmation = 2; await transaction.checked(() => Parcel.put('p', {}))")]
    public async Task A_confirmation_that_cannot_come_should_fail_the_write_as_that_of_the_header_does(string code)
    {
        var byHeader = await reports.Node.AskAsync("/Run/", "POST", "\"await tables.Parcel.put('p', {})\"", headers: ("X-Replicate-To", "confirm=2"));
        Assert.StartsWith("400 ", byHeader, StringComparison.Ordinal);
        Assert.Equal(byHeader, await reports.RunAsync(code));
    }

    [Fact]
    public async Task A_confirmed_write_should_be_on_the_peer_when_it_is_answered()
    {
        Assert.Equal("204", await reports.RunAsync("context.replicatedConfirmation = 1; await Parcel.put('sure', {})", "ann"));
        var read = new { operation = "sql", sql = "SELECT id FROM Parcel WHERE id = 'sure'" };
        Assert.Equal("""200 [{"id":"sure"}]""", await reports.Peer.TryAsync(read));
    }

    [Fact]
    public async Task Code_should_place_a_record_for_a_caller_who_may_not()
    {
        await reports.Node.DoAsync(new { operation = "create_table", database = "post", table = "letter", primary_key = "id" });
        var code = $"context.replicateTo = ['{reports.Node.Address}']; await databases.post.letter.put('here', {{ text: 'x' }})";
        await Wait.UntilAsync(async () => await reports.RunAsync(code, "ann") == "204", "the write is taken", ask: () => reports.RunAsync(code, "ann"));
        var status = new { operation = "residency_status", database = "post" };
        Assert.Equal("letter", (string?)Assert.Single((await reports.Node.DoAsync(status))["tables"]!.AsArray())!["table"]);
    }

    [Theory]
    [InlineData("context.replicateTo = ['nowhere']; await Parcel.put('p', {})", "nowhere")]
    [InlineData("context.replicateTo = true; await Parcel.put('p', {})", "'replicateTo' must be")]
    [InlineData("context.replicatedConfirmation = 'all'; await Parcel.put('p', {})", "'replicatedConfirmation' must be")]
    [InlineData("context.replicatedConfirmation = NaN; await Parcel.put('p', {})", "'replicatedConfirmation' must be")]
    [InlineData("await Parcel.put('p', {}, { replicateTo: 1 }); await Parcel.put('q', {})", "same replicateTo")]
    public async Task A_wish_that_cannot_be_met_should_be_refused_by_name(string code, string reason)
    {
        Assert.Matches($"^400 .*{reason}", await reports.RunAsync(code));
        Assert.Equal("200 []", await reports.Node.TryAsync(new { operation = "sql", sql = "SELECT id FROM Parcel WHERE id = 'p'" }));
    }
}
