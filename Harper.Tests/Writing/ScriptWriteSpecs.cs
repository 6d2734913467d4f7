using Xunit;

namespace Harper.Tests.Writing;

/// <summary>What passes through JavaScript is stored as it was sent or assigned, or is refused.</summary>
[Collection(nameof(WritingNode))]
public sealed class ScriptWriteSpecs(WritingNode node)
{
    [Theory]
    [InlineData("1234567890123456789")]
    [InlineData("[-9007199254740993,1000000000000000000,1.5e+300,\"1234567890123456789\"]")]
    public async Task A_long_number_should_keep_its_digits_on_its_way_through_a_class(string value)
    {
        Assert.Equal("204", await node.AskAsync("PUT", "/OwnAsset/digits", $$"""{"any":{{value}}}"""));
        Assert.Equal(value, await node.ReadAsync("/Asset/digits.any"));
    }

    [Fact]
    public async Task Long_numbers_that_JavaScript_cannot_tell_apart_should_be_refused()
    {
        Assert.Matches("^400.*send them as texts", await node.AskAsync("PUT", "/OwnAsset/twins", """{"any":[1234567890123456789,1234567890123456788]}"""));
        Assert.StartsWith("404", await node.AskAsync("GET", "/Asset/twins"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_subscription_should_follow_a_key_that_is_a_date_and_refuse_one_that_is_a_list()
    {
        Assert.Equal("200 7", await node.RunAsync("await tables.Loose.put(new Date(1700000000123), { v: 7 }); return 7"));
        const string first = "for await (const { value } of await tables.Loose.subscribe({ id })) return value.v;";
        Assert.Equal("200 7", await node.RunAsync($"const id = new Date(1700000000123); {first}"));
        Assert.Matches("^400 .*a key that is a list", await node.RunAsync($"const id = ['a', 1]; {first}"));
    }

    [Fact]
    public async Task A_value_that_is_assigned_to_the_name_of_a_method_should_be_written()
    {
        await node.AskAsync("PUT", "/Note/comment", """{"post":"p1"}""");
        await node.RunAsync("const note = await tables.Note.update('comment'); note.post = 'p2'; note.search = 5;");
        Assert.Equal("""{"id":"comment","post":"p2","search":5}""", await node.ReadAsync("/Note/comment"));
        await node.RunAsync("const note = await tables.Note.update('comment'); note.post = 'p3'; await note.delete();");
        Assert.StartsWith("404", await node.AskAsync("GET", "/Note/comment"), StringComparison.Ordinal);
    }
}
