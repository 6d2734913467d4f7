using Xunit;

namespace Harper.Tests.Writing;

/// <summary>JSON makes null of an invalid date, which would be stored, or searched for, in its place.</summary>
[Collection(nameof(WritingNode))]
public sealed class InvalidDateSpecs(WritingNode node)
{
    [Theory]
    [InlineData("await Asset.put('dated', { day: never })", "day")]
    [InlineData("await Asset.patch('dated', { any: { trips: [{ back: never }] } })", "back")]
    [InlineData("await Asset.patch('dated', { any: new Set([never]) })", "any")]
    [InlineData("await Asset.create({ day: never })", "day")]
    [InlineData("(await Asset.update('dated')).day = never", "day")]
    [InlineData("(await Asset.update('dated')).any = never", "any")]
    [InlineData("await Asset.put('dated', {}, { expiresAt: never })", "expiresAt")]
    [InlineData("await Asset.publish('dated', { sent: never })", "sent")]
    [InlineData("await Asset.delete({ conditions: [{ attribute: 'any', value: never }] })", "value")]
    [InlineData("await Asset.subscribe({ conditions: [{ attribute: 'any', value: never }] })", "value")]
    [InlineData("await server.operation({ operation: 'update', table: 'Asset', records: [{ id: 'dated', day: never }] })", "day")]
    [InlineData("await server.operation({ operation: 'sql', sql: 'UPDATE Asset SET day = ?', parameters: [never] })", "parameters")]
    public async Task An_invalid_date_should_be_refused_by_name_and_change_nothing(string code, string name)
    {
        await node.AskAsync("PUT", "/Asset/dated", """{"day":"2020-01-05T00:00:00.000Z","any":null}""");
        var before = await node.ReadAsync("/Asset/dated");

        Assert.Matches($"^400 .*'{name}' .*invalid date", await node.RunAsync($"const {{ Asset }} = tables, never = new Date('soon'); {code}"));
        Assert.Equal(before, await node.ReadAsync("/Asset/dated"));
    }

    [Fact]
    public async Task An_answer_should_show_an_invalid_date_as_JSON_does() =>
        Assert.Equal("""200 {"day":null}""", await node.RunAsync("return { day: new Date('soon') }"));
}
