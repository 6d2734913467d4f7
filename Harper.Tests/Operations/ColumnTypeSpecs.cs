using System.Text;
using System.Text.Json.Nodes;
using Harper.Core.BulkLoad;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Operations;

/// <summary>Each column of a load gets one type (R-BLK-06), the job names the cells that do not fit, and it asks only what makes a difference.</summary>
[Slow]
public sealed class ColumnTypeSpecs : IDisposable
{
    private readonly LoadNode _node = new();

    public void Dispose() => _node.Dispose();

    [Theory]
    [InlineData("Oslo|TRUE|Rome|NaN|undefined", """["Oslo","TRUE","Rome","NaN","undefined"]""", "")]
    [InlineData("Oslo|1984|[1]|", """["Oslo","1984","[1]",""]""", "")]
    [InlineData("10115|01067|99999", """["10115","01067","99999"]""", "line 3: '01067'")]
    [InlineData("1.50|2|3|x4", """["1.50","2","3","x4"]""", "line 5: 'x4'")]
    [InlineData("1|true", """["1","true"]""", "line 3: 'true'")]
    [InlineData("7|12345678901234567890", """["7","12345678901234567890"]""", "line 3: '12345678901234567890'")]
    [InlineData("7|=\"8\"", """["7","8"]""", "line 3")]
    [InlineData("7|| |2.5|NULL", "[7,null,null,2.5,null]", "")]
    [InlineData("7|NaN", "[7,null]", "line 3: 'NaN'")]
    [InlineData("True|None|Null", """["True","None","Null"]""", "")]
    [InlineData("7|6.02E+23", "[7,6.02e23]", "")]
    [InlineData("7|n/a|#REF!", "[7,null,null]", "were loaded as null, the first in line 3: 'n/a'")]
    [InlineData("$52000.5|$7|-$3", """["$52000.5","$7","-$3"]""", "with a sign such as $ or %, the first in line 2: '$52000.5'")]
    [InlineData("TRUE||false", "[true,null,false]", "")]
    [InlineData("[1]||{}|[x]", """[[1],null,{},"[x]"]""", "line 5: '[x]'")]
    [InlineData("Ann|NULL|\\N", """["Ann","NULL",null]""", "line 3")]
    [InlineData("Ann|NULL|NULL", """["Ann",null,null]""", "were loaded as null, the first in line 3: 'NULL'")]
    public async Task A_column_should_have_one_type_and_name_what_does_not_fit(string cells, string values, string note)
    {
        var load = await _node.LoadAsync(Column(cells));
        AssertValues(values, load);
        if (note.Length == 0) Assert.EndsWith(" records", load.Message, StringComparison.Ordinal);
        else Assert.Contains(note, load.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("10115|99999", """ "types":{"v":"String"}""", """["10115","99999"]""")]
    [InlineData("10115|NULL|NULL", """ "types":{"v":"text"}""", """["10115","NULL","NULL"]""")]
    [InlineData("007||12", """ "types":{"v":"Int"}""", "[7,null,12]")]
    [InlineData("1e5|+2.5", """ "types":{"v":"number"}""", "[100000,2.5]")]
    [InlineData("12345678901234567890|1", """ "types":{"v":"BigInt"}""", "[12345678901234567890,1]")]
    [InlineData("yes|0|", """ "types":{"v":"Boolean"}""", "[true,false,null]")]
    [InlineData("31.12.2024|2024-01-02", """ "types":{"v":"Date"}""", """["2024-12-31T00:00:00.000Z","2024-01-02T00:00:00.000Z"]""")]
    [InlineData("Oslo|TRUE|7", """ "types":{"v":"Any"}""", """["Oslo",true,7]""")]
    [InlineData("7|unknown", """ "nulls":["unknown"]""", "[7,null]")]
    [InlineData("7|n/a|NULL|NULL", """ "nulls":[]""", """["7","n/a","NULL","NULL"]""")]
    public async Task Options_should_decide_the_type(string cells, string options, string values) =>
        AssertValues(values, await _node.LoadAsync(Column(cells), options));

    [Theory]
    [InlineData("10115|01067", """ "types":{"v":"Float"}""", "lost leading zeros, a plus or last digits, the first in line 3: '01067'")]
    [InlineData("7|=\"007\"", """ "types":{"v":"Int"}""", "lost leading zeros or a plus, the first in line 3")]
    [InlineData("+4930123456", """ "types":{"v":"Long"}""", "the first in line 2: '+4930123456'")]
    [InlineData("1|12345678901234567891", """ "types":{"v":"Float"}""", "the first in line 3: '12345678901234567891'")]
    [InlineData("true|0", """ "types":{"v":"Boolean"}""", "lost their spelling, the first in line 3: '0'")]
    [InlineData("7|-99", """ "nulls":["-99"]""", "were loaded as null in column 'v' (1), the first in line 3: '-99'")]
    [InlineData("1.234|7", """ "decimal":"," """, "read with separated thousands, because the decimal mark is ','")]
    [InlineData("Zoë", """ "encoding":"windows-1252" """, "Line 2 seems to be UTF-8, '0,Zoë', and was read as windows-1252")]
    public async Task An_option_that_changes_a_value_should_name_it(string cells, string options, string note)
    {
        var load = await _node.LoadAsync(Column(cells), options);
        Assert.True(load.IsComplete, load.Message);
        Assert.Contains(note, load.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("windows-1252", "He joined the æM team|Others did not")]
    [InlineData("macintosh", "I have some knowledge\u00A0of it|Not much\u00A0")]
    public async Task An_English_text_with_an_odd_letter_should_not_be_taken_for_Central_European(string encoding, string cells) => Assert.Contains(
        $"may be {encoding}:", (await _node.LoadAsync(TextEncodings.Find(encoding)!.GetBytes(Column(cells)))).Message, StringComparison.Ordinal);

    [Theory]
    [InlineData("1|2.5", """{"v":"Int"}""", "line 3 column 'v': '2.5' is no Int")]
    [InlineData("1|n/a", """{"v":"Float"}""", "line 3 column 'v': 'n/a' is no Float")]
    [InlineData("true|perhaps", """{"v":"Boolean"}""", "line 3 column 'v': 'perhaps' is no Boolean")]
    [InlineData("soon", """{"v":"Date"}""", "line 2 column 'v': 'soon' is no Date")]
    [InlineData("1", """{"w":"Int"}""", "'types' names 'w', which is no column of the file")]
    public async Task A_cell_that_is_not_of_the_type_that_was_asked_for_should_be_refused(string cells, string types, string expected)
    {
        var load = await _node.LoadAsync(Column(cells), $"\"types\":{types}");
        Assert.Contains(expected, load.Message, StringComparison.Ordinal);
        Assert.Equal((false, "[]"), (load.IsComplete, load.Rows));
    }

    [Theory]
    [InlineData("1.1|1.10", """["1.1","1.10"]""")]
    [InlineData("1.1|1.100", """["1.1","1.100"]""")]
    [InlineData("1.1|1.200|1.200", "[1.1,1.2]")]
    [InlineData("1|1.0", """["1","1.0"]""")]
    [InlineData("1,1|1,10", """["1,1","1,10"]""")]
    [InlineData(".5|0.5", """[".5","0.5"]""")]
    [InlineData("1.5|2.0|3", "[1.5,2,3]")]
    [InlineData("1.5|1.5", "[1.5]")]
    public async Task Keys_that_differ_but_are_the_same_number_should_stay_texts(string cells, string keys)
    {
        var load = await _node.LoadAsync("id;v\n" + string.Concat(cells.Split('|').Select(cell => $"{cell};a\n")));
        Assert.Equal(keys, new JsonArray([.. JsonNode.Parse(load.Rows)!.AsArray().Select(row => row!["id"]!.DeepClone())]).ToJsonString());
        Assert.Equal(keys[1] == '"', load.Message.Contains("stayed text", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("1.10", "1.1")]
    [InlineData("1.20", null)]
    public void Keys_that_a_survey_could_not_keep_should_be_compared_in_turns(string last, string? colliding)
    {
        string[] cells = [.. Enumerable.Range(2, 100_001).Select(key => $"{key}.0"), "1.1", last];
        var keys = new KeySpellings();
        Assert.DoesNotContain(cells, cell => keys.Collides(cell, NumberMarks.Point));
        Assert.Equal(colliding, keys.Search(cells.Select(cell => (cell, default(CsvRow))), '.')?.Cell);
    }

    [Fact]
    public async Task Types_that_cannot_be_served_should_be_refused()
    {
        await DeclareAsync("Int");
        var unknown = await _node.Node.CallAsync("""{"operation":"csv_data_load","table":"typed","data":"id\n1","types":{"id":"Colour"}}""");
        Assert.Equal(400, unknown.Status);
        Assert.Contains("'Colour'", unknown.Error, StringComparison.Ordinal);
        var other = await _node.LoadAsync("typed", "id,v\n1,2\n"u8.ToArray(), """ "types":{"v":"String"}""");
        Assert.Contains("the table declares it as Int", other.Message, StringComparison.Ordinal);
        var json = await _node.LoadAsync("""[{"id":1,"v":2}]""", """ "types":{"v":"String"}""");
        Assert.Contains("'types' is for CSV", json.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_last_cell_of_a_long_file_should_count_for_its_column()
    {
        // The dates become clear only below the lines at which a first check gives up.
        await _node.Node.DoAsync(
            """{"operation":"create_table","table":"days","primary_key":"id","attributes":[{"name":"id"},{"name":"day","type":"Date"}]}""");
        var file = "id,day,v\n" + string.Concat(Enumerable.Range(1, 2500).Select(i => $"{i},01/02/2024,{i}\n")) + "A1,31/12/2024,0042\n";
        var load = await _node.LoadAsync("days", Encoding.UTF8.GetBytes(file));
        Assert.True(load.IsComplete, load.Message);
        Assert.StartsWith("""[{"id":"1","day":"2024-02-01T00:00:00.000Z","v":"1"}""", load.Rows, StringComparison.Ordinal);
        Assert.Equal("""{"id":"String","day":"Date","v":"String"}""", load.Result!["types"]!.ToJsonString());
    }

    [Theory]
    [InlineData("ID,name\n1,Ann\n", """[{"id":1,"name":"Ann"}]""")]
    [InlineData("Customers\nname;Id\nAnn;1\n", """[{"id":1,"name":"Ann"}]""")]
    [InlineData("ID,id\n7,1\n", """[{"id":1,"ID":7}]""")]
    public async Task A_column_that_spells_the_key_in_another_way_should_be_the_key(string file, string rows)
    {
        var load = await _node.LoadAsync(file);
        Assert.True(load.IsComplete, load.Message);
        Assert.Equal(rows, load.Rows);
    }

    [Theory]
    [InlineData("windows-1252", "Müller", true)]
    [InlineData("windows-1252", "José", true)]
    [InlineData("windows-1252", "Straße", true)]
    [InlineData("windows-1252", "Köln – 5 €", true)]
    [InlineData("windows-1252", "Émile", true)]
    [InlineData("windows-1252", "François", true)]
    [InlineData("ibm850", "José", false)]
    [InlineData("macintosh", "Köln", false)]
    [InlineData("windows-1250", "Dvořák", false)]
    public async Task An_encoding_should_be_asked_for_only_where_the_likely_ones_differ(string encoding, string name, bool isLoaded)
    {
        var load = await _node.LoadAsync(TextEncodings.Find(encoding)!.GetBytes($"id;v\r\n1;{name}\r\n"));
        if (isLoaded) AssertValues($"[\"{name}\"]", load);
        else Assert.Contains("'encoding'", load.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("\"2,5\"|3", "[2.5,3]")]
    [InlineData("\"1,234,567\"|\"1,000\"", "[1234567,1000]")]
    public async Task A_declared_number_with_one_reading_should_not_be_asked_about(string cells, string values)
    {
        await DeclareAsync("Float");
        AssertValues(values, await _node.LoadAsync("typed", Encoding.UTF8.GetBytes(Column(cells))));
    }

    private static string Column(string cells) => "id,v\n" + string.Concat(cells.Split('|').Select((cell, i) => $"{i},{cell}\n"));

    private static void AssertValues(string expected, Load load)
    {
        Assert.True(load.IsComplete, load.Message);
        var values = new JsonArray([.. JsonNode.Parse(load.Rows)!.AsArray().Select(row => row!["v"]?.DeepClone())]);
        Assert.True(JsonNode.DeepEquals(JsonNode.Parse(expected), values), $"{values.ToJsonString()} after: {load.Message}");
    }

    private Task<JsonNode> DeclareAsync(string type) => _node.Node.DoAsync(
        $$"""{"operation":"create_table","table":"typed","primary_key":"id","attributes":[{"name":"id"},{"name":"v","type":"{{type}}"}]}""");
}
