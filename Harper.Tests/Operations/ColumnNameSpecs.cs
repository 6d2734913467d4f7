using System.Text;
using System.Text.Json.Nodes;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Operations;

/// <summary>Any header of a spreadsheet loads, and the job names the columns that it has renamed.</summary>
public sealed class ColumnNameSpecs : IDisposable
{
    private readonly LoadNode _node = new();

    public void Dispose() => _node.Dispose();

    [Theory]
    [InlineData("id,km/h\n1,50\n", """{"id":1,"km_h":50}""", "Loaded 'km/h' as 'km_h', because a name cannot have a slash or a backtick")]
    [InlineData("id,a/b,a`b,a_b\n1,2,3,4\n", """{"id":1,"a_b_1":2,"a_b_2":3,"a_b":4}""", "'a/b' as 'a_b_1', 'a`b' as 'a_b_2'")]
    [InlineData("id,null,undefined\n1,2,3\n", """{"id":1,"column_null":2,"column_undefined":3}""", "such names are reserved")]
    [InlineData("id,__harper_holders__\n1,2\n", """{"id":1,"column___harper_holders__":2}""", "such names are reserved")]
    [InlineData("id,name,\n1,Ann,Smith\n", """{"id":1,"name":"Ann","column_3":"Smith"}""", "Column 3 has no name, and was loaded as 'column_3'")]
    [InlineData("id,,name,,\nann,x,Ann,,y\n", """{"id":"ann","column_2":"x","name":"Ann","column_5":"y"}""", "2 columns have no name")]
    [InlineData("id,\"two\nlines\",__proto__\n1,2,3\n", """{"id":1,"two\nlines":2,"__proto__":3}""", "loaded 1 of 1")]
    [InlineData("""{"id":1,"km/h":{"a/b":5},"":2}""", """{"id":1,"km_h":{"a/b":5},"column":2}""", "'km/h' as 'km_h'")]
    [InlineData("""[{"id":1,"a/b":2},{"id":2,"a_b":3}]""", """{"id":1,"a_b_1":2,"a_b":null}""", "'a/b' as 'a_b_1'")]
    public async Task A_name_that_no_attribute_may_have_should_be_replaced(string file, string first, string note)
    {
        var load = await _node.LoadAsync(file);
        Assert.Contains(note, load.Message, StringComparison.Ordinal);
        Assert.True(JsonNode.DeepEquals(JsonNode.Parse(first), JsonNode.Parse(load.Rows)![0]), load.Rows);
    }

    [Theory]
    [InlineData("x", 300)]
    [InlineData("é", 124)]
    [InlineData("🐕", 100)]
    public async Task Long_names_should_keep_both_ends_and_stay_apart(string letter, int count)
    {
        var middle = string.Concat(Enumerable.Repeat(letter, count));
        var load = await _node.LoadAsync($"id,Q{middle}a,Q{middle}b,Q{middle}b\n1,2,3,4\n");
        Assert.True(load.IsComplete, load.Message);
        var record = JsonNode.Parse(load.Rows)![0]!.AsObject().Where(member => member.Key != "id").ToList();
        Assert.Equal(["Qa2", "Qb3", "Q14"], record.Select(member => $"{member.Key[0]}{member.Key[^1]}{member.Value}"));
        Assert.All(record, member => Assert.InRange(Encoding.UTF8.GetByteCount(member.Key), 200, 250));
    }

    [Fact]
    public async Task A_column_without_a_name_should_load_also_if_its_first_value_is_far_down()
    {
        var rows = string.Concat(Enumerable.Range(1, 150).Select(id => $"{id},{new string('x', 1000)},\n"));
        var load = await _node.LoadAsync($"id,text,\n{rows}0,y,late\n");
        Assert.StartsWith("""[{"id":0,"text":"y","column_3":"late"}""", load.Rows, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("id,km/h,junk\n1,50,x\n")]
    [InlineData("""{"id":1,"km/h":50,"junk":[1]}""")]
    public async Task The_caller_should_choose_the_names(string file) =>
        Assert.Equal("""[{"id":1,"speed":50}]""", (await _node.LoadAsync(file, """ "columns":{"km/h":"speed","junk":null}""")).Rows);
}
