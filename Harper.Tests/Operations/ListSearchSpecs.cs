using System.Text.Json;
using System.Text.Json.Nodes;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Operations;

/// <summary>Proves R-SRC-06: what lists hold and what numbers are made of is found like any other value, with an index and without one.</summary>
public sealed class ListSearchSpecs : IAsyncLifetime
{
    private readonly OperationNode _node = new();

    /// <summary>Table <c>with</c> has an index of everything, <c>without</c> of nothing.</summary>
    public async ValueTask InitializeAsync()
    {
        await _node.DoAsync("""{"operation":"create_table","table":"with","primary_key":"id"}""");
        await _node.DoAsync("""{"operation":"create_table","table":"without","attributes":[{"name":"id","is_primary_key":true},{"name":"b"},{"name":"n"},{"name":"tel"},{"name":"o"},{"name":"x"}]}""");
        await InsertAsync("""
            {"id":1,"b":["FRA","DEU"],"n":[1,5],"tel":4915123,"x":1}, {"id":2,"b":["FR"],"n":[7],"tel":"4915199","x":2}, {"id":3,"b":"FRA","n":5,"tel":123,"x":3},
            {"id":4,"b":[],"n":[],"x":4}, {"id":5,"b":[["FRA"]],"n":[[5]],"tel":1.5,"x":5}, {"id":6,"b":null,"x":6}, {"id":7,"b":[null],"n":[null],"tel":true,"x":7},
            {"id":8,"b":[{"c":"FRA"}],"n":["5"],"tel":["123",4],"o":[{"p":[{"q":1}]},{"p":{"q":2}}],"x":8}, {"id":9,"o":{"p":[1,2]},"x":9}
            """);
    }

    /// <summary>The original 4.7.29 finds the same records.</summary>
    [Theory]
    [InlineData("b", "equals", "\"FRA\"", "1 3")]
    [InlineData("b", "equals", "\"DEU\"", "1")]
    [InlineData("b", "equals", "[\"FRA\"]", "1 3")]
    [InlineData("b", "not_equal", "\"FRA\"", "1 2")]
    [InlineData("b", "starts_with", "\"FR\"", "1 2 3")]
    [InlineData("b", "ends_with", "\"A\"", "1 3")]
    [InlineData("b", "contains", "\"R\"", "1 2 3")]
    [InlineData("b", "greater_than", "\"E\"", "1 2 3")]
    [InlineData("b", "less_than", "\"E\"", "1")]
    [InlineData("b", "greater_than_equal", "\"FRA\"", "1 3")]
    [InlineData("b", "between", "[\"E\",\"G\"]", "1 2 3")]
    [InlineData("b", "between", "[\"FRB\",\"ZZ\"]", "")]
    [InlineData("n", "equals", "5", "1 3")]
    [InlineData("n", "equals", "\"5\"", "8")]
    [InlineData("n", "not_equal", "5", "1 2 8")]
    [InlineData("n", "ends_with", "\"5\"", "1 3 8")]
    [InlineData("n", "contains", "5", "1 3 8")]
    [InlineData("n", "less_than", "5", "1")]
    [InlineData("n", "between", "[4,6]", "1 3")]
    [InlineData("n", "between", "[2,4]", "")]
    [InlineData("tel", "ends_with", "\"23\"", "1 3 8")]
    [InlineData("tel", "ends_with", "23", "1 3 8")]
    [InlineData("tel", "contains", "15", "1 2")]
    [InlineData("tel", "contains", "\"ru\"", "7")]
    [InlineData("tel", "starts_with", "\"49\"", "2")]
    public async Task A_value_in_a_list_or_a_part_of_a_number_should_be_found(string attribute, string comparator, string value, string ids)
    {
        var condition = $$"""{"attribute":"{{attribute}}","comparator":"{{comparator}}","value":{{value}}}""";
        foreach (var table in (string[])["with", "without"])
        {
            Assert.Equal(ids, await IdsAsync(table, condition));
            Assert.Equal(ids, await IdsAsync(table, condition + """,{"attribute":"x","comparator":"gt","value":0}"""));
        }
    }

    [Theory]
    [InlineData("\"fr\"", "1 2 3")]
    [InlineData("\"ZÜRi\"", "10")]
    [InlineData("\"zuri\"", "")]
    public async Task A_part_of_a_text_should_be_found_in_any_case_if_the_search_says_so(string value, string ids)
    {
        await InsertAsync("""{"id":10,"b":"Zürich"}""");
        foreach (var table in (string[])["with", "without"])
            Assert.Equal(ids, await IdsAsync(table, $$"""{"attribute":"b","comparator":"contains_any_case","value":{{value}}}"""));
    }

    [Theory]
    [InlineData("tel", "\"*23\"", "1 3 8")]
    [InlineData("tel", "\"*15*\"", "1 2")]
    [InlineData("b", "\"FR*\"", "1 2 3")]
    [InlineData("b", "\"*RA\"", "1 3")]
    public async Task A_pattern_should_find_them_too(string attribute, string value, string ids)
    {
        foreach (var table in (string[])["with", "without"])
            Assert.Equal(ids, Ids(await _node.DoAsync($$"""{"operation":"search_by_value","table":"{{table}}","attribute":"{{attribute}}","value":{{value}},"get_attributes":["id"]}""")));
    }

    /// <summary>Two values of a list may meet two conditions, but both bounds of a stretch are met by one.</summary>
    [Fact]
    public async Task Several_conditions_on_a_list_should_each_find_their_value()
    {
        foreach (var table in (string[])["with", "without"])
        {
            Assert.Equal("1", await IdsAsync(table, """{"attribute":"b","value":"FRA"},{"attribute":"b","value":"DEU"}"""));
            Assert.Equal("1 3", await IdsAsync(table, """{"attribute":"n","comparator":"gt","value":4},{"attribute":"n","comparator":"lt","value":6}"""));
            Assert.Equal("", await IdsAsync(table, """{"attribute":"n","comparator":"lt","value":4},{"attribute":"n","comparator":"gt","value":2}"""));
            Assert.Equal("1", await IdsAsync(table, """{"attribute":"b","value":["FRA","DEU"]}"""));
            Assert.Equal("8", await IdsAsync(table, """{"attribute":["o","p","q"],"comparator":"gt","value":1}"""));
            Assert.Equal("9", await IdsAsync(table, """{"attribute":["o","p"],"value":2}"""));
        }
    }

    /// <summary>Whatever is asked of whatever is stored, the index and the walk through all records agree.</summary>
    [Fact]
    public async Task An_index_should_change_no_answer()
    {
        var random = new Random(4711);
        string[] values = ["1", "5", "15", "-1", "1.5", "\"1\"", "\"15\"", "\"a\"", "\"ab\"", "\"\"", "true", "false", "9007199254740993", "12345678901234567", "\"12345678901234567\"", $"\"{new string('l', 300)}\"", $"\"{new string('l', 299)}m\""];
        string Any() => values[random.Next(values.Length)];
        string Value() => random.Next(4) == 0 ? "null" : random.Next(2) == 0 ? Any() : $"[{string.Join(',', Enumerable.Range(0, random.Next(4)).Select(_ => Any()))}]";
        await InsertAsync(string.Join(',', Enumerable.Range(100, 200).Select(id => $$"""{"id":{{id}},"b":{{Value()}},"x":{{id}}}""")));
        string[] comparators = ["equals", "not_equal", "lt", "le", "gt", "ge", "starts_with", "ends_with", "contains"];
        for (var i = 0; i < 400; i++)
        {
            var conditions = string.Join(',', Enumerable.Range(0, 1 + random.Next(2)).Select(_ => $$"""{"attribute":"b","comparator":"{{comparators[random.Next(comparators.Length)]}}","value":{{Any()}}}"""));
            var among = random.Next(3) == 0 ? "or" : "and";
            Assert.True(await IdsAsync("without", conditions, among) == await IdsAsync("with", conditions, among), $"{among} {conditions}");
        }
    }

    public ValueTask DisposeAsync()
    {
        _node.Dispose();
        return ValueTask.CompletedTask;
    }

    private async Task InsertAsync(string records)
    {
        foreach (var table in (string[])["with", "without"]) await _node.DoAsync($$"""{"operation":"insert","table":"{{table}}","records":[{{records}}]}""");
    }

    private async Task<string> IdsAsync(string table, string conditions, string among = "and") => Ids(await _node.DoAsync(
        $$"""{"operation":"search_by_conditions","table":"{{table}}","operator":"{{among}}","get_attributes":["id"],"conditions":[{{conditions}}]}"""));

    private static string Ids(JsonNode answer)
    {
        var ids = answer.AsArray().Select(row => row!["id"]!.GetValue<int>()).ToList();
        Assert.Equal(ids.Count, ids.Distinct().Count());
        return string.Join(' ', ids.Order());
    }
}
