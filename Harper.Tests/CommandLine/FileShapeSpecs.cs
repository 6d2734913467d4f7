using System.Text.Json;
using System.Text.RegularExpressions;
using Harper.Host.CommandLine;
using Harper.Tests.Components;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.CommandLine;

/// <summary>A file with a clear shape loads by itself. Any other gets a note, whose options work as they are printed.</summary>
[Slow]
public sealed class FileShapeSpecs(CommandNode fixture) : IClassFixture<CommandNode>
{
    private const string Features = "{'features':[{'type':'Feature','id':7,'properties':{'id':'x','type':'city'},'geometry':{'type':'Point'}},"
        + "{'type':'Feature','id':8,'properties':null,'geometry':null}],'type':'FeatureCollection'}";

    private static int _tables;

    private string _table = "";

    [Theory]
    [InlineData("1,Ann,4.5\n2,Bob,3.5\n", "column_3", "4.5 3.5")]
    [InlineData("1,Ann,4.5", "column_2", "'Ann'")]
    [InlineData("sep=;\nAnn;4,5\nBob;3,5\n", "column_2", "4.5 3.5")]
    [InlineData("-1,'Unknown',\\N,'-','Y'\n1,'Private',\\N,'AB','N'\n", "column_1", "-1 1")]
    [InlineData("2024-01-01\t5\n2024-01-02\t6\n", "column_2", "5 6")]
    [InlineData("Ann,a@example.org\nBob,b@example.org\n", "column_1", "'Ann' 'Bob'")]
    [InlineData("1,Boise,ID\n1,Boise,ID\n", "column_3", "'ID' 'ID'")]
    [InlineData("{'data':[{'id':1},{'id':2}]}", "id", "1 2")]
    [InlineData("\uFEFF {\n'total': 2 ,'elements' : [{'n':1},{'n':2}],'next':null}", "n", "1 2")]
    [InlineData("{'name':'all','data':{'children':[{'name':'a'},{'name':'b'}],'after':5}}", "name", "'a' 'b'")]
    [InlineData("{'name':'all','data':[{'name':'a','data':1},{'name':'b','data':2}]}", "data", "1 2")]
    [InlineData(Features, "id, properties_id, type, geometry", "7 'x' 'city' {'type':'Point'} 8 null null null")]
    public async Task A_clear_shape_should_load_every_record_by_command_and_by_operation(string text, string columns, string values)
    {
        var said = await ImportAsync(text);
        Assert.Matches("note: .*say --(header|json-path)", said);
        Assert.Equal(values, await ValuesAsync(columns));

        var node = new NodeAt(new Uri(fixture.Target).Host);
        var (table, generates) = (_table, said.Contains("generated", StringComparison.Ordinal));
        List<object> loads = [new { operation = "csv_file_load", table, generate_keys = generates, file_path = fixture.Folder.Below(table) }];
        if (!text.Contains('{')) loads.Add(new { operation = "csv_data_load", table, generate_keys = generates, data = text.Replace('\'', '"') });
        foreach (var load in loads)
        {
            await fixture.SelectAsync($"DELETE FROM {table}");
            Assert.StartsWith("COMPLETE", await node.JobAsync(load), StringComparison.Ordinal);
            Assert.Equal(values, await ValuesAsync(columns));
        }
    }

    [Theory]
    [InlineData("Land,2019,2020\nChad,5,6\n")]
    [InlineData("Land,2019,2020,2021\nChad,5,1950,6\n")]
    [InlineData("Region,2024-01-01,2024-01-02\nNorth,5,6\n")]
    [InlineData("Name,Town\nAnn,Ulm\n")]
    [InlineData("who,town\nAnn,Ulm\n")]
    [InlineData("id,1,2\n5,6,7\n")]
    [InlineData("{'id':1,'home':{'city':'Ulm'}}")]
    [InlineData("[{'id':1,'data':[{'n':1},{'n':2}]}]")]
    public async Task A_plain_header_or_record_should_get_no_note(string text)
    {
        var said = await ImportAsync(text);
        Assert.DoesNotContain("note:", said, StringComparison.Ordinal);
        Assert.Contains("Loaded 1 record ", said, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("Ann,Ulm\nBob,Bonn\n", 1, "column_1", "'Ann' 'Bob'")]
    [InlineData("Ann,Oslo\nBob,Rome\nCy,Paris\n", 2, "column_1", "'Ann' 'Bob' 'Cy'")]
    [InlineData("Ann,1990,2001\nBob,850,900\nCy,700,300\n", 2, "column_2", "1990 850 700")]
    [InlineData("id,n\n'1,500,107',a\n", 1, "id", "1500107")]
    [InlineData("id,n\n'1,500,107',a\n'12',b\n'1,500',c\n", 3, "id", "12 1500 1500107")]
    [InlineData("id,n\n'1,500',c\n'1,500,107',a\n", 2, "id", "1500 1500107")]
    [InlineData("id;n\n1.500;c\n1.500.107;a\n", 2, "id", "1500 1500107")]
    [InlineData("{'id':9,'data':[{'id':1},{'id':2}]}", 1, "id", "1 2")]
    [InlineData("1,2,3\n4,5,6\n", 1, "column_1", "1 4")]
    [InlineData("Land,2020\nChad,5\nMali,1950\nPeru,7\n", 3, "COUNT(*)", "4")]
    [InlineData("{'id':'de','type':'FeatureCollection','features':[{'id':1},{'id':2}]}", 1, "id", "1 2")]
    [InlineData("size,10\nsmall,3\n", 2, "`10`", "3")]
    [InlineData("id,n\n'1,500,107',1\n'2,500,108',2\n", 2, "id", "1500107 2500108")]
    [InlineData("id;n\n1.500.107;1\n2.500.108;2\n", 2, "id", "1500107 2500108")]
    [InlineData("id,'5'' {a}\\b',m\n1,2,3\n2,n/a,n/a\n", 2, "m", "'3' 'n/a'")]
    [InlineData("{'id':9,'Line Items':[{'n':1},{'n':2}]}", 1, "n", "1 2")]
    [InlineData("{'a.b':[{'n':1},{'n':2}],'posts':[{'m':1}]}", 1, "n", "1 2")]
    [InlineData("{'users':{'a':{'n':1},'b':{'n':2}}}", 1, "_key, n", "'a' 1 'b' 2")]
    [InlineData("{'data':[{'n':1},{'n':2}]}\n{'data':[{'n':3}]}\n", 2, "n", "1 2 3")]
    [InlineData("{'data':[{'n':1},{'n':2}]}", 2, "data", "[{'n':1},{'n':2}]")]
    public async Task The_options_of_the_notes_should_give_the_other_reading(string text, int loaded, string columns, string values)
    {
        var said = await ImportAsync(text);
        Assert.Contains($"Loaded {loaded} record", said, StringComparison.Ordinal);
        await DropAsAdvisedAsync(said);
        var notes = said.Split('\n').Where(line => line.StartsWith("note:", StringComparison.Ordinal));
        await ImportAgainAsync(text, 0, [.. notes.SelectMany(AdvisedFlags)]);
        Assert.Equal(values, await ValuesAsync(columns));
    }

    [Fact]
    public async Task An_object_with_the_key_of_an_existing_table_should_stay_one_record()
    {
        await ImportAsync("sku,price\nZ,1\n");
        await ImportAgainAsync("{'sku':'A','rows':[{'sku':'B','parts':2}]}", 0);
        Assert.Equal("'A' 'Z'", await ValuesAsync("sku"));
    }

    [Fact]
    public async Task A_new_table_should_name_the_line_that_became_its_header()
    {
        const string text = "apple,red fruit\nBanana,Yellow\nCherry,Dark red\n";
        var said = await ImportAsync(text);
        await DropAsAdvisedAsync(said);
        Assert.DoesNotContain("--header", await ImportAgainAsync(text, 0, AdvisedFlags(said)), StringComparison.Ordinal);
        Assert.Equal("'Banana' 'Cherry' 'apple'", await ValuesAsync("column_1"));
    }

    [Fact]
    public async Task The_advice_for_an_existing_table_should_keep_its_earlier_records()
    {
        const string text = "{'id':9,'data':[{'id':2},{'id':3}]}";
        await ImportAsync("id\n1\n");
        var said = await ImportAgainAsync(text, 0);
        Assert.DoesNotContain("drop", said, StringComparison.Ordinal);
        Assert.Contains("first delete the records that this import added", said, StringComparison.Ordinal);
        var load = new { operation = "csv_file_load", table = _table, action = "upsert", file_path = fixture.Folder.Below(_table) };
        Assert.Contains("first delete the records", await new NodeAt(new Uri(fixture.Target).Host).JobAsync(load), StringComparison.Ordinal);

        await fixture.SelectAsync($"DELETE FROM {_table} WHERE id = 9");
        await ImportAgainAsync(text, 0, AdvisedFlags(said));
        Assert.Equal("1 2 3", await ValuesAsync("id"));
    }

    [Theory]
    [InlineData("id,n\n'1,500,107','2,000,000'\n", "1500107 2000000")]
    [InlineData("id,n\n1.500.107,1\n", "1500107 1")]
    [InlineData("id,n\n'1,500,107',1\n12,2\n'1,500',3\n", "12 2 1500 3 1500107 1")]
    [InlineData("id,n\n5,1\n12345678901234567890,2\n", "5 1 12345678901234567890 2", "BigInt")]
    public async Task Numbers_that_may_be_codes_should_be_read_by_the_types_of_the_table(string text, string values, string keyType = "Long")
    {
        await ImportAsync(text, 0, "--types", $"id={keyType},n=Long");
        Assert.DoesNotContain("widens", await ImportAgainAsync(text, 0, "--action=upsert"), StringComparison.Ordinal);
        Assert.Equal(values, await ValuesAsync("id, n"));
    }

    [Theory]
    [InlineData("id,n\n007,2\n", "7")]
    [InlineData("id,n\n'1,500',2\n", "1500", "--decimal=.")]
    [InlineData("'id','n'\n'1,500,107',2\n", "1500107")]
    public async Task A_string_key_that_would_duplicate_a_numeric_key_should_be_refused(string text, string key, params string[] flags)
    {
        await ImportAsync($"id,n\n{key},1\n");
        var said = await ImportAgainAsync(text, 1, "--action=upsert");
        Assert.Equal($"{key} 1", await ValuesAsync("id, n"));
        await ImportAgainAsync(text, 0, ["--action=upsert", .. AdvisedFlags(said), .. flags]);
        Assert.Equal($"{key} 2", await ValuesAsync("id, n"));
    }

    [Theory]
    [InlineData("id,n\n'1,500,107',a\n12,b\n'1,500',c\n", "say --decimal . if it is a number")]
    [InlineData("id,n\n'1,500,107',a\n'2,5',b\n", "No decimal mark fits all values")]
    public async Task A_decimal_mark_that_does_not_fit_should_not_be_advised(string text, string advice) =>
        Assert.Contains(advice, await ImportAsync(text, 0, "--decimal", ","), StringComparison.Ordinal);

    [Theory]
    [InlineData("{'data':[{'id':1}]}", "--json-path=rows", "where the file has no list")]
    [InlineData("{'data':[{'id':1}]", "--action=insert", "it was cut")]
    [InlineData("{'data':[]}", "--action=insert", "has no records")]
    [InlineData("id\n1\n", "--json-path=data", "--json-path is for JSON")]
    public async Task A_file_that_does_not_fit_should_load_nothing(string text, string option, string reason) =>
        Assert.Contains(reason, await ImportAsync(text, 1, option), StringComparison.Ordinal);

    [Fact]
    public async Task A_wrapped_list_should_be_read_across_buffers_and_name_the_options_without_effect()
    {
        var records = Enumerable.Range(0, 1200).Select(id => new { id, text = new string('x', 500) });
        var said = await ImportAsync(JsonSerializer.Serialize(new { records, total = 1200 }), 0, "--nulls", "x", "--columns", "txet=null");
        Assert.Contains("--columns names 'txet', which no record has", said, StringComparison.Ordinal);
        Assert.Contains("--nulls is for CSV", said, StringComparison.Ordinal);
        Assert.Equal("1200", await ValuesAsync("COUNT(*)"));
    }

    private static string[] AdvisedFlags(string said) =>
    [
        .. Regex.Matches(said, @"say (--[a-z-]+)(?: (?!if )(?:'([^']*)'|(\S+)))?")
            .SelectMany(match => match.Groups.Values.Skip(1).Where(group => group.Success).Select(group => group.Value)),
    ];

    private async Task DropAsAdvisedAsync(string said)
    {
        var words = Assert.Single(Regex.Matches(said, "first drop the new table: harper (.+)")).Groups[1].Value.Trim().Split(' ');
        await fixture.Node.DoAsync(JsonSerializer.Serialize(new OperationArguments(words[0], words[1..], () => Stream.Null).Body));
    }

    private Task<string> ImportAsync(string text, int exitCode = 0, params string[] flags)
    {
        _table = $"shape{Interlocked.Increment(ref _tables)}";
        return ImportAgainAsync(text, exitCode, flags);
    }

    private async Task<string> ImportAgainAsync(string text, int exitCode, params string[] flags)
    {
        var path = fixture.Write(_table, text.Replace('\'', '"'));
        var parsed = ImportCommand.Create().Parse([path, .. flags]);
        Assert.Empty(parsed.Errors);
        var (code, said) = await fixture.RunAsync((node, output) => new FileImport(node, output, new ProgressLine(null))
            .RunAsync(path, TableChoice.Of(_table, null), null, ImportCommand.OptionsOf(parsed), default));
        Assert.True(code == exitCode, said);
        return said;
    }

    private async Task<string> ValuesAsync(string columns)
    {
        var rows = JsonElement.Parse(await fixture.SelectAsync($"SELECT {columns} FROM {_table}")).EnumerateArray();
        return string.Join(' ', rows.SelectMany(row => row.EnumerateObject()).Select(cell => cell.Value.GetRawText())).Replace('"', '\'');
    }
}
