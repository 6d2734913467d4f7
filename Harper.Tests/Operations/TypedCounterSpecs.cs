using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Operations;

/// <summary>Proves R-DAT-08: increments add to numbers of every declared type, within its range.</summary>
public sealed class TypedCounterSpecs : IAsyncLifetime
{
    private readonly OperationNode _node = new();

    public async ValueTask InitializeAsync() => await _node.DoAsync("""
        {"operation":"create_table","table":"t","attributes":[{"name":"id","type":"ID","is_primary_key":true},{"name":"Int","type":"Int"},{"name":"Long","type":"Long"},{"name":"Float","type":"Float"},
          {"name":"BigInt","type":"BigInt"},{"name":"Any","type":"Any"},{"name":"String","type":"String"}]}
        """);

    [Theory]
    [InlineData("Int", "5", "2", "7")]
    [InlineData("Int", "5", "-7", "-2")]
    [InlineData("Int", "2147483646", "1", "2147483647")]
    [InlineData("Int", "null", "3", "3")]
    [InlineData("Long", "9007199254740000", "992", "9007199254740992")]
    [InlineData("Float", "0.5", "1.25", "1.75")]
    [InlineData("BigInt", "12345678901234567", "1", "12345678901234568")]
    [InlineData("BigInt", "9007199254740991", "4", "9007199254740995")]
    [InlineData("BigInt", "\"123456789012345678901234567890\"", "-1", "123456789012345678901234567889")]
    [InlineData("Any", "1", "1", "2")]
    [InlineData("Float", "10000000000000000", "10000000000000000", "20000000000000000")]
    [InlineData("Any", "1000000000000000000", "-1", "999999999999999999")]
    [InlineData("Any", "1", "1000000000000000000", "1000000000000000001")]
    public async Task An_increment_should_add(string attribute, string value, string amount, string sum)
    {
        await _node.DoAsync($$"""{"operation":"insert","table":"t","records":[{"id":"a","{{attribute}}":{{value}}}]}""");
        await AddAsync("update", "a", attribute, amount);
        Assert.Equal(sum, await ReadAsync("a", attribute));
        // Onto nothing it is its amount, whether there is a record or not.
        await AddAsync("upsert", "b", attribute, amount);
        await AddAsync("insert", "c", attribute, amount);
        Assert.Equal((amount, amount), (await ReadAsync("b", attribute), await ReadAsync("c", attribute)));
        await AddAsync("upsert", "b", attribute, amount);
        Assert.NotEqual(amount, await ReadAsync("b", attribute));
    }

    [Theory]
    [InlineData("Int", "1.5", "Value 1.5 in property Int must be an integer (from -2147483648 to 2147483647)")]
    [InlineData("Int", "3000000000", "Value 3000000000 in property Int must be an integer (from -2147483648 to 2147483647)")]
    [InlineData("Int", "2147483647", "Property Int would leave its range and must be an integer (from -2147483648 to 2147483647)")]
    [InlineData("Any", "10000000000000001", "The amount for property Any would be rounded: add at most 2^53 at a time")]
    [InlineData("BigInt", "0.5", "Value 0.5 in property BigInt must be a bigint")]
    [InlineData("Int", "\"1\"", "Value {\"__op__\":\"add\",\"value\":\"1\"} in property Int must be an integer (from -2147483648 to 2147483647)")]
    [InlineData("String", "1", "Value {\"__op__\":\"add\",\"value\":1} in property String must be a string")]
    public async Task An_increment_that_does_not_fit_should_be_refused_and_change_nothing(string attribute, string amount, string message)
    {
        await _node.DoAsync("""{"operation":"insert","table":"t","records":[{"id":"a","Int":1,"BigInt":1,"Any":1,"String":"x"}]}""");
        var before = await ReadAsync("a", attribute);
        var refused = await _node.CallAsync(Body("update", "a", attribute, amount));
        Assert.Equal((400, message), (refused.Status, refused.Error));
        Assert.Equal(before, await ReadAsync("a", attribute));
    }

    [Theory]
    [InlineData("\"10111\"")]
    [InlineData("{\"a\":1}")]
    public async Task An_increment_should_not_replace_a_value_that_is_no_number(string value)
    {
        await _node.DoAsync($$"""{"operation":"insert","table":"t","records":[{"id":"a","Any":{{value}}}]}""");
        var refused = await _node.CallAsync(Body("update", "a", "Any", "1"));
        Assert.Equal((400, "Property Any holds no number, so nothing can be added to it: set it first"), (refused.Status, refused.Error));
        Assert.Equal(value, await ReadAsync("a", "Any"));
    }

    [Theory]
    [InlineData("9007199254740992", "1", 400, "0")]
    [InlineData("1000000000000000000", "-1", 400, "0")]
    [InlineData("1000000000000000000", "1000000000000000000", 200, "2000000000000000000")]
    public async Task Two_increments_of_one_transaction_should_not_be_rounded_together(string first, string second, int status, string sum)
    {
        await _node.DoAsync("""{"operation":"insert","table":"t","records":[{"id":"a","Any":0}]}""");
        var records = string.Join(',', ((string[])[first, second]).Select(amount => $$$"""{"id":"a","Any":{"__op__":"add","value":{{{amount}}}}}"""));
        var answer = await _node.CallAsync($$"""{"operation":"update","table":"t","records":[{{records}}]}""");
        Assert.Equal((status, sum), (answer.Status, await ReadAsync("a", "Any")));
    }

    public ValueTask DisposeAsync()
    {
        _node.Dispose();
        return ValueTask.CompletedTask;
    }

    private static string Body(string operation, string id, string attribute, string amount) =>
        $$$"""{"operation":"{{{operation}}}","table":"t","records":[{"id":"{{{id}}}","{{{attribute}}}":{"__op__":"add","value":{{{amount}}}}}]}""";

    private async Task AddAsync(string operation, string id, string attribute, string amount) => await _node.DoAsync(Body(operation, id, attribute, amount));

    private async Task<string> ReadAsync(string id, string attribute) =>
        (await _node.DoAsync($$"""{"operation":"search_by_id","table":"t","ids":["{{id}}"],"get_attributes":["{{attribute}}"]}"""))[0]![attribute]!.ToJsonString();
}
