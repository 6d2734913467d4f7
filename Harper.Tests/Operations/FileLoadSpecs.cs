using System.Globalization;
using System.IO.Compression;
using System.Text;
using Harper.Core.BulkLoad;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Operations;

/// <summary>
/// Files as people save them (R-BLK-01, 02, 05, 06): whatever the separator, encoding, line ends, titles and spelling of numbers, the records are those that were meant, or the job says what is
/// unclear and which option tells.
/// </summary>
[Slow]
public sealed class FileLoadSpecs : IDisposable
{
    private const string People = """[{"id":1,"name":"José","price":2.5},{"id":2,"name":"Zoë Müller","price":3}]""";

    private readonly LoadNode _node = new();

    public void Dispose() => _node.Dispose();

    [Theory]
    [InlineData("replicateTo")]
    [InlineData("replicatedConfirmation")]
    public async Task A_load_should_name_a_field_of_writes_that_it_does_not_serve(string field) =>
        Assert.Contains($"'{field}' has no effect on a load", (await _node.LoadAsync("id\n1\n", $"\"{field}\":1")).Message, StringComparison.Ordinal);

    [Theory]
    [InlineData("id,name,price\n1,José,2.5\n2,Zoë Müller,3\n", "")]
    [InlineData("id;name;price\n1;José;2.5\n2;Zoë Müller;3\n", "")]
    [InlineData("id;name;price\n1;José;2,5\n2;Zoë Müller;3\n", "")]
    [InlineData("id\tname\tprice\n1\tJosé\t2.5\n2\tZoë Müller\t3\n", "")]
    [InlineData("id|name|price\n1|José|2.5\n2|Zoë Müller|3\n", "")]
    [InlineData("sep=;\r\nid;name;price\r\n1;José;2,5\r\n2;Zoë Müller;3\r\n", "")]
    [InlineData("id, name, price\n1, José, 2.5\n2, \"Zoë Müller\", 3\n", "")]
    [InlineData("id^name^price\n1^José^2.5\n2^Zoë Müller^3\n", "\"separator\":\"^\"")]
    [InlineData("\uFEFFid,name,price\r1,José,2.5\r2,Zoë Müller,3", "")]
    [InlineData("Customers 2024\n\nid,name,price\n1,José,2.5\n2,Zoë Müller,3\n", "")]
    [InlineData("Exported by,Ann,\nOn,2024-01-31,\nid,name,price\n1,José,2.5\n2,Zoë Müller,3\n", "")]
    [InlineData("```csv\nid,name,price\n1,José,2.5\n2,Zoë Müller,3\n```\n", "")]
    [InlineData("id,name,price,\n1,José,2.5,\n2,Zoë Müller,3,\n,,,\n , ,,\n", "")]
    [InlineData("ID,name,price,junk\n1,José,2.5,x\n2,Zoë Müller,3,y\n", "\"columns\":{\"ID\":\"id\",\"junk\":null}")]
    [InlineData("'id','name','price'\n'1','José','2.5'\n'2','Zoë Müller','3'\n", "")]
    [InlineData("\uFEFF\uFEFFid,name,price\n1,José,2.5\nid,name,price\n2,=\"Zoë Müller\",3\n\u001A", "")]
    [InlineData("\"id\",\"name\",\"price\"\n\"1\",\"José\",\"2.5\"\n\"2\",\"Zoë Müller\",\"3\"\n", "")]
    public async Task A_table_should_be_found_however_it_is_laid_out(string file, string options)
    {
        var load = await _node.LoadAsync(file, options);
        Assert.True(load.IsComplete, load.Message);
        Assert.Equal(People, load.Rows);
        Assert.StartsWith("successfully loaded 2 of 2 records", load.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("utf-8", "")]
    [InlineData("utf-16", "")]
    [InlineData("utf-16BE", "")]
    [InlineData("windows-1252", "")]
    [InlineData("ibm850", "\"encoding\":\"cp850\"")]
    [InlineData("macintosh", "\"encoding\":\"mac\"")]
    public async Task Letters_should_be_those_that_were_saved(string encoding, string options)
    {
        const string file = "id,name,price\n1,José,2.5\n2,Zoë Müller,3\n";
        foreach (var isPacked in (bool[])[false, true])
        {
            var bytes = TextEncodings.Find(encoding)!.GetBytes(file);
            var load = await _node.LoadAsync(isPacked ? Packed(bytes) : bytes, options);
            Assert.True(load.IsComplete, load.Message);
            Assert.Equal(People, load.Rows);
            Assert.Equal(isPacked, load.Result!["packed"] is not null);
            Assert.Equal(encoding == "windows-1252", load.Message.Contains("was read as windows-1252: line 2 is '1,José,2.5'", StringComparison.Ordinal));
        }
    }

    [Theory]
    [InlineData("windows-1250", "id,name\n1,Łódź\n2,Kraków\n3,Gdańsk\n", "Line 2 is not UTF-8, and may be windows-1250: '1,Łódź'")]
    [InlineData("windows-1251", "id,name\n1,Шереметьево\n2,Домодедово\n", "Line 2 is not UTF-8")]
    [InlineData("shift_jis", "id,name\n1,東京国際空港\n2,大阪国際空港\n", "Line 2 is not UTF-8")]
    public async Task Letters_that_may_be_others_should_be_asked_for(string encoding, string file, string expected)
    {
        var bytes = TextEncodings.Find(encoding)!.GetBytes(file);
        var load = await _node.LoadAsync(bytes);
        Assert.False(load.IsComplete);
        Assert.StartsWith(expected, load.Message, StringComparison.Ordinal);
        Assert.Contains("'encoding'", load.Message, StringComparison.Ordinal);
        Assert.Equal("[]", load.Rows);
        Assert.Equal((await _node.LoadAsync(file)).Rows, (await _node.LoadAsync(bytes, $"\"encoding\":\"{encoding}\"")).Rows);
    }

    [Fact]
    public async Task One_byte_of_another_encoding_should_be_named_and_not_be_lost()
    {
        var load = await _node.LoadAsync([.. "id,name\n1,Zoë\n2,Jos"u8, 0xE9, .. "\n"u8]);
        Assert.Equal("Line 3 has a byte that is not UTF-8, unlike the other lines: '2,Jos\uFFFD'. Mend that line, or say with 'encoding' what the whole file is", load.Message);
        Assert.Equal("[]", load.Rows);
    }

    /// <summary>Each column as it is written, and what becomes of it; <c>...</c> is text that stays as it is and is named.</summary>
    [Theory]
    [InlineData(";", "2,5|10|0,125", "2.5|10|0.125")]
    [InlineData(";", "1.234,5|12.345|7", "1234.5|12345|7")]
    [InlineData(";", "1.234|12.345|7", "...")]
    [InlineData(";", "1.234|12.345|7.5", "1.234|12.345|7.5")]
    [InlineData(",", "1,234.5|12,345|7", "1234.5|12345|7")]
    [InlineData(",", "1,234|12,345|7", "...")]
    [InlineData(",", "1.234|12.345|7", "1.234|12.345|7")]
    [InlineData(",", "2,5|3,75|7", "...")]
    [InlineData(",", "\u221212.5|(3)|4-", "-12.5|-3|-4")]
    [InlineData(",", "1 234.5|12\u00A0345.25|7", "1234.5|12345.25|7")]
    [InlineData(",", "１２．５|３|7", "12.5|3|7")]
    [InlineData(",", "1.5E+07|2.5e-3|7", "15000000|0.0025|7")]
    [InlineData(",", " 12|.5|5.", "12|0.5|5")]
    [InlineData(",", "n/a|12|#REF!", "null|12|null")]
    [InlineData(",", "1e5|12E3|7", "\"1e5\"|\"12E3\"|\"7\"")]
    [InlineData(",", "01067|+49351|007", "\"01067\"|\"+49351\"|\"007\"")]
    [InlineData(",", "192.168.100.200|10.100.200.300|172.160.170.180", "\"192.168.100.200\"|\"10.100.200.300\"|\"172.160.170.180\"")]
    [InlineData(",", "12345678901234567890|7|8", "\"12345678901234567890\"|\"7\"|\"8\"")]
    public async Task Numbers_should_be_read_as_their_column_shows_or_be_named(string separator, string cells, string expected)
    {
        var written = cells.Split('|');
        var file = $"id{separator}n\n" + string.Concat(written.Select((cell, i) => $"{i}{separator}\"{cell}\"\n"));
        var load = await _node.LoadAsync(file);
        Assert.True(load.IsComplete, load.Message);
        var isNamed = expected == "...";
        Assert.Equal(isNamed, load.Message.Contains("of column 'n' stayed text, the first in line 2: ", StringComparison.Ordinal));
        var values = isNamed ? written.Select(cell => $"\"{cell}\"") : expected.Split('|');
        Assert.Equal($"[{string.Join(',', values.Select((value, i) => $"{{\"id\":{i},\"n\":{value}}}"))}]", load.Rows);

        if (!isNamed) return;
        // The option that the message names tells.
        var mark = cells.Contains(',', StringComparison.Ordinal) && separator == "," && cells.StartsWith('1') ? '.' : ',';
        load = await _node.LoadAsync(file, $"\"decimal\":\"{mark}\"");
        Assert.DoesNotContain("\"n\":\"", load.Rows, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("31/01/2024|01/02/2024", "2024-01-31|2024-02-01")]
    [InlineData("1/31/2024|01/02/2024 10:30", "2024-01-31|2024-01-02T10:30")]
    [InlineData("31/01/2024|01/02/2024 9:30 PM|01.03.2024 10:30:00 +01:00", "2024-01-31|2024-02-01T21:30|2024-03-01T09:30")]
    [InlineData("13.02.2024|20240102", "2024-02-13|2024-01-02")]
    [InlineData("2024-01-02T03:04:05+02:00|2024-01-02", "2024-01-02T01:04:05|2024-01-02")]
    [InlineData("01/02/2024|03/04/2024", null)]
    public async Task Dates_of_a_declared_type_should_be_read_as_their_column_shows_or_be_asked_for(string cells, string? expected)
    {
        await _node.Node.DoAsync("""{"operation":"create_table","table":"typed","primary_key":"id","attributes":[{"name":"id","type":"Int"},{"name":"day","type":"Date"}]}""");
        var file = Encoding.UTF8.GetBytes("id,day\n" + string.Concat(cells.Split('|').Select((cell, i) => $"{i},{cell}\n")));
        var load = await _node.LoadAsync("typed", file);
        if (expected is null)
        {
            Assert.StartsWith("Nothing was loaded, because 2 lines were refused: line 2 column 'day': '01/02/2024' may have the day or the month first: say which with 'dates'", load.Message, StringComparison.Ordinal);
            Assert.Equal("[]", load.Rows);
            load = await _node.LoadAsync("typed", file, "\"dates\":\"dmy\"");
            expected = "2024-02-01|2024-04-03";
        }
        Assert.True(load.IsComplete, load.Message);
        foreach (var date in expected.Split('|')) Assert.Contains($"\"day\":\"{date}", load.Rows, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("id,name,name\n1,Ann,Smith\n", """[{"id":1,"name":"Ann","name_1":"Smith"}]""", "Column 3 is called 'name' like one before it, and was loaded as 'name_1'")]
    [InlineData("id,size\n1,5\" pipe\n2,\"3\"\" disk\"\n3,\"3\" disk\"\n4,x \"y\" z\n", """[{"id":1,"size":"5\" pipe"},{"id":2,"size":"3\" disk"},{"id":3,"size":"3\" disk"},{"id":4,"size":"x \"y\" z"}]""", "")]
    [InlineData("id,zip,n\n1,=\"007\",\\N\n2,\"=\"\"008\"\"\",5\n", """[{"id":1,"zip":"007","n":null},{"id":2,"zip":"008","n":5}]""", "")]
    [InlineData("id,n\n1,2\nTotal,2\n", """[{"id":1,"n":2},{"id":"Total","n":2}]""", "The last row, in line 3, was loaded as a record like the others, although it begins with 'Total'")]
    [InlineData("\"id\",\"zip\",\"n\"\n\"1\",\"10115\",5\n\"2\",\"\",\n", """[{"id":"1","zip":"10115","n":5},{"id":"2","zip":"","n":null}]""", "")]
    public async Task Nothing_of_a_row_should_vanish(string file, string rows, string note)
    {
        var load = await _node.LoadAsync(file);
        Assert.True(load.IsComplete, load.Message);
        Assert.Equal(rows, load.Rows);
        Assert.Contains(note, load.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("id,name\n1,Ann,Smith\n", "line 2 has 3 values, and the header names 2 columns: there is none for 'Smith'")]
    [InlineData("id,name\n1,Ann\n,Bob\n", "line 3 has no value in column 'id', which is the table's key")]
    [InlineData("id,name\n1,\"Ann\n2,Bob\n3,Cy\n", "Line 2 has a quote at '\"Ann' that does not end where its value does")]
    [InlineData("id,name\n1,\"3\" pipe, long\"\n", "Line 2 has a quote at '")]
    [InlineData("name,DogID\nAnn,1\n", "No column of the file is 'id', the key of table 't1', so nothing was loaded. Line 1 names 'name', 'DogID'. If 'DogID' is the key, say so with 'columns': {\"DogID\": \"id\"}")]
    [InlineData("name\nAnn\n", "No column of the file is 'id'")]
    [InlineData("1,Ann\n2,Bob\n", "No column of the file is 'id', the key of table 't1', so nothing was loaded. Line 1 names '1', 'Ann'")]
    [InlineData("<!DOCTYPE html>\n<html><body>Please log in</body></html>", "The file is a web page (HTML)")]
    [InlineData("%PDF-1.7\n", "The file is a PDF document")]
    [InlineData("PK\u0003\u0004....[Content_Types].xml", "The file is an Excel workbook (.xlsx), which cannot be loaded: open it in a spreadsheet program and save it as 'CSV UTF-8'")]
    [InlineData("DogID;name;price\n1;Ann;2,5\n2;Bob;3,5\n", "If 'DogID' is the key, say so with 'columns'")]
    [InlineData("id2;a,b\n1;2,3\n4;5,6\n", "Every row can be divided at ")]
    [InlineData("```json\n[{\"id\":1}]\n```\n", "The file is JSON but for the line '```json' above it")]
    [InlineData("[{\"id\":1},{\"id\":2}", "The JSON is broken in line 1: the file ends before its list does: it was cut")]
    [InlineData("[{\"id\":1},\n{\"name\":\"Ann\"}]", "line 2 has no key: give it one")]
    public async Task What_cannot_be_loaded_should_be_named_and_leave_the_table_alone(string file, string expected)
    {
        var load = await _node.LoadAsync(file);
        Assert.False(load.IsComplete);
        Assert.Contains(expected, load.Message, StringComparison.Ordinal);
        Assert.Equal("[]", load.Rows);
    }

    [Theory]
    [InlineData("id,name\nann,Ann\nid,name\n", "", 2, "Line 3 equals the header, and was loaded as a record")]
    [InlineData("id\nid\n", "", 1, "Line 2 equals the header, and was loaded as a record")]
    [InlineData("id,name\nann,Ann\nid,name\n", "\"repeated_header\":\"skip\"", 1, "stands again in line 3")]
    [InlineData("id,name\nann,Ann\n\uFEFFid,name\n", "", 1, "stands again in line 3")]
    [InlineData("id,born\nann,2024-01-31\nid,born\n", "", 1, "stands again in line 3")]
    [InlineData("id,name\n1,Ann\nid,name\n", "\"repeated_header\":\"keep\"", 2, "Line 3 equals the header")]
    public async Task A_line_that_equals_the_header_should_be_a_record_unless_the_file_shows_that_it_is_none(
        string file, string options, int records, string note)
    {
        var load = await _node.LoadAsync(file, options);
        Assert.Equal(records, System.Text.Json.Nodes.JsonNode.Parse(load.Rows)!.AsArray().Count);
        Assert.Contains(note, load.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Refused_lines_should_be_named_in_the_job_and_the_others_loaded_when_that_is_asked_for()
    {
        var rows = Enumerable.Range(1, 3000).Select(i => i % 20 == 0 ? $",N{i}\n" : i == 2501 ? new string('k', 3000) + ",\"x\ny\"\n" : $"{i},\"N\n{i}\"\n");
        var file = Encoding.UTF8.GetBytes("id,name\n" + string.Concat(rows));
        var load = await _node.LoadAsync(file);
        Assert.StartsWith("Nothing was loaded, because 151 lines were refused: line 40 has no value", load.Message, StringComparison.Ordinal);
        Assert.Equal(("[]", 100, 151), (load.Rows, load.Result!["refused_lines"]!.AsArray().Count, load.Result["refused"]!.GetValue<int>()));

        load = await _node.LoadAsync(file, "\"skip_refused\":true");
        Assert.StartsWith("successfully loaded 2849 of 3000 records. 151 lines were left out: line 40 has no value", load.Message, StringComparison.Ordinal);
        Assert.Equal(2849, System.Text.Json.Nodes.JsonNode.Parse(load.Rows)!.AsArray().Count);
    }

    [Fact]
    public async Task Records_that_are_there_already_should_be_counted_and_their_lines_named()
    {
        var load = await _node.LoadAsync("id,name\n1,Ann\n1,Bob\n2,Cy\n");
        Assert.Equal("successfully loaded 2 of 3 records", load.Message);
        Assert.Equal("[3]", load.Result!["skipped_lines"]!.ToJsonString());
    }

    [Fact]
    public async Task Keys_should_be_made_up_only_when_that_is_asked_for()
    {
        var load = await _node.LoadAsync("name\nAnn\nBob\n", "\"generate_keys\":true");
        Assert.Equal("successfully loaded 2 of 2 records", load.Message);
        load = await _node.LoadAsync("id,name\n7,Ann\n,Bob\n", "\"generate_keys\":true");
        Assert.Equal("successfully loaded 2 of 2 records", load.Message);
        Assert.Contains("""{"id":7,"name":"Ann"}""", load.Rows, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_packed_file_that_was_cut_or_damaged_should_not_be_loaded_in_part()
    {
        var packed = Packed(Encoding.UTF8.GetBytes("id,n\n" + string.Concat(Enumerable.Range(0, 20_000).Select(i => $"{i},{i * 7919 % 10_007}\n"))));
        foreach (var length in (int[])[packed.Length - 1, packed.Length - 9, packed.Length / 2, 20])
        {
            var load = await _node.LoadAsync(packed[..length]);
            Assert.Contains("The gzip file is ", load.Message, StringComparison.Ordinal);
            Assert.Equal("[]", load.Rows);
        }
        Assert.StartsWith("successfully loaded 20000 of 20000", (await _node.LoadAsync(packed)).Message, StringComparison.Ordinal);

        // Files that were packed in parts are as good as one.
        var parts = await _node.LoadAsync([.. Packed("id,n\n1,2\n"u8.ToArray()), .. Packed("3,4\n"u8.ToArray())]);
        Assert.Equal("""[{"id":1,"n":2},{"id":3,"n":4}]""", parts.Rows);
    }

    [Theory]
    [InlineData("""[{"id":1,"name":"José"},{"id":2,"o":{"a":[1,null]}}]""")]
    [InlineData("{\"id\":1,\"name\":\"José\"}\n{\"id\":2,\"o\":{\"a\":[1,null]}}\n")]
    [InlineData("\uFEFF [\r\n  {\"id\": 1, \"name\": \"José\"},\r\n  {\"id\": 2, \"o\": {\"a\": [1, null]}}\r\n]\r\n")]
    public async Task Json_should_be_loaded_like_csv(string file)
    {
        foreach (var encoding in (string[])["utf-8", "utf-16"])
        {
            var load = await _node.LoadAsync(TextEncodings.Find(encoding)!.GetBytes(file));
            Assert.Equal("successfully loaded 2 of 2 records", load.Message);
            Assert.Equal("""[{"id":1,"name":"José"},{"id":2,"o":{"a":[1,null]}}]""", load.Rows.Replace(",\"o\":null", "", StringComparison.Ordinal).Replace("\"name\":null,", "", StringComparison.Ordinal));
        }
    }

    /// <summary>The same values, saved in 400 random ways.</summary>
    [Fact]
    public async Task No_way_of_saving_a_table_should_change_its_values_without_a_word()
    {
        var random = new Random(20_240_131);
        for (var round = 0; round < 400; round++)
        {
            var (file, rows, how) = SavedTable.Make(random);
            var load = await _node.LoadAsync(file);
            Assert.True(load.IsComplete, $"round {round.ToString(CultureInfo.InvariantCulture)}, {how}: {load.Message}");
            Assert.True(rows == load.Rows, $"round {round.ToString(CultureInfo.InvariantCulture)}, {how}: {load.Message}\n{rows}\n{load.Rows}");
        }
    }

    [Theory]
    [InlineData("id,v\nA7,a\n2,b\n", "id,v\n2,new\n", """[{"id":"2","v":"new"},{"id":"A7","v":"a"}]""")]
    [InlineData("id,v\n2,b\n", "id,v\nA7,a\n2,new\n", """[{"id":2,"v":"new"},{"id":"A7","v":"a"}]""")]
    [InlineData("id,v\n7A,a\n", "id,v\n2,new\n", """[{"id":2,"v":"new"},{"id":"7A","v":"a"}]""")]
    [InlineData("id,v\n1,x\n", "id,v\n1.100,a\n1,b\ntrue,c\n", """[{"id":1,"v":"b"},{"id":"1.100","v":"a"},{"id":"true","v":"c"}]""")]
    [InlineData("id,v\n1,x\n", "\"id\",\"v\"\n\"1\",5\n", """[{"id":1,"v":5}]""")]
    [InlineData("id,v\n1234,x\n", "id;v\n1.234;2,5\n", """[{"id":1234,"v":2.5}]""")]
    public async Task A_later_file_should_name_keys_as_the_table_has_them(string first, string later, string rows)
    {
        await _node.LoadAsync(first);
        Assert.Equal(rows, (await _node.LoadAsync("t1", Encoding.UTF8.GetBytes(later), "\"action\":\"upsert\"")).Rows);
    }

    [Theory]
    [InlineData("\"5\"", 1200)]
    [InlineData("\"-5\"", 1)]
    [InlineData("\"1234567890123456\"", 1)]
    [InlineData("\"5\",6", 1)]
    public async Task A_file_should_find_each_key_among_whatever_others(string keys, int others)
    {
        await _node.LoadAsync($"[{string.Join(',', keys.Split(',').Concat(Enumerable.Range(0, others).Select(n => $"\"0x{n}\"")).Select(id => $"{{\"id\":{id}}}"))}]");
        var file = string.Concat(keys.Split(',').Select(id => $"{id.Trim('"')},new\n").Prepend("id,v\n"));

        var load = await _node.LoadAsync("t1", Encoding.UTF8.GetBytes(file), "\"action\":\"upsert\"");

        Assert.All(keys.Split(','), id => Assert.Contains($$"""{"id":{{id}},"v":"new"}""", load.Rows, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("3-Feb", "", "is no Date")]
    [InlineData("Feb-24", "", "is no Date")]
    [InlineData("1.5", "", "is no Date")]
    [InlineData("12/25 10:30", "", "is no Date")]
    [InlineData("01/13/2024", "dmy", "does not have the day first")]
    [InlineData("01.13.2024", "dmy", "does not have the day first")]
    [InlineData("01.02.2024", "mdy", "2024-01-02T")]
    [InlineData("Fri 12/25", "", "is no Date")]
    [InlineData("01.02.2024\n2,12/31/2024", "", "2024-02-01T")]
    [InlineData("01.02.2024\n2,12.31.2024", "", "2024-01-02T")]
    [InlineData("01.02.2024\n2,31.12.2024", "mdy", "2024-02-01T")]
    [InlineData("3-Feb-24", "", "2024-02-03T")]
    [InlineData("03 Feb 2024 10:30:00 GMT", "", "2024-02-03T10:30")]
    [InlineData("Feb 3 24 5 PM", "", "2024-02-03T17")]
    public async Task A_date_should_be_read_in_the_order_that_was_told_and_get_no_year_that_it_lacks(string cell, string order, string seen)
    {
        var load = await _node.LoadAsync($"id,day\n1,{cell}\n", "\"types\":{\"day\":\"Date\"}" + (order == "" ? "" : $",\"dates\":\"{order}\""));
        Assert.Contains(seen, load.IsComplete ? load.Rows : load.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("id,ok\n1,t\n2,f\n", "\"types\":{\"ok\":\"Boolean\"}", """[{"id":1,"ok":true},{"id":2,"ok":false}]""")]
    [InlineData("id;lat;price\n1;52.520;1,5\n", "", "column 'lat' were read with separated thousands")]
    [InlineData("[\n1,\n2\n]", "\"generate_keys\":true", "is not an object")]
    [InlineData("[[x]],id\n1,2\n", "", """[{"id":2,"[[x]]":1}]""")]
    public async Task What_other_programs_write_should_be_read_or_named(string file, string options, string seen)
    {
        var load = await _node.LoadAsync(file, options);
        Assert.Contains(seen, load.Message + load.Result + load.Rows, StringComparison.Ordinal);
    }

    private static byte[] Packed(byte[] bytes)
    {
        using var packed = new MemoryStream();
        using (var gzip = new GZipStream(packed, CompressionLevel.Fastest)) gzip.Write(bytes);
        return packed.ToArray();
    }
}
