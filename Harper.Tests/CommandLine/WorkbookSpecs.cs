using System.Diagnostics;
using System.IO.Compression;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using Harper.Host.CommandLine;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.CommandLine;

/// <summary>What a sheet shows is loaded, or a note says what was not; and other programs open what is exported.</summary>
public sealed class WorkbookSpecs(CommandNode fixture) : IClassFixture<CommandNode>
{
    private const string People = """[{"id":1,"name":"Ann","city":"Oslo","phone":null},{"id":2,"name":"Bo","city":null,"phone":"b"}]""";

    private static readonly string PeopleRows = Book.Rows("id|name|city|phone", "1|Ann|Oslo", "2|Bo||b");
    private static readonly JsonSerializerOptions Plain = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    [Theory]
    [InlineData("A1")]
    [InlineData("A1:B2")]
    [InlineData("A1:XFD1048576")]
    public async Task A_value_should_stand_in_the_column_of_its_cell_whatever_the_dimension_says(string dimension)
    {
        var rows = PeopleRows.Replace("</row>", "<c r=\"XFD\" s=\"0\"/></row>", StringComparison.Ordinal);
        Assert.Equal((People, ""), await ReadAsync(new Book(rows, $"<dimension ref=\"{dimension}\"/>")));
    }

    [Fact]
    public async Task A_cell_or_row_that_names_no_place_should_follow_the_one_before_it()
    {
        var rows = $"<row>{Book.Text("id")}{Book.Text("name")}{Book.Text("city")}{Book.Text("phone")}</row>"
            + $"<row r=\"3\"><c><v>1</v></c>{Book.Text("Ann")}{Book.Text("Oslo")}</row>"
            + $"<row><c><v>2</v></c>{Book.Text("Bo")}<c r=\"C4\"/>{Book.Text("b")}</row>";
        Assert.Equal((People, ""), await ReadAsync(new Book(rows, "<dimension ref=\"A1:D4\"/>")));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Texts_should_be_read_in_each_of_their_forms_also_in_the_strict_standard_with_prefixes(bool isStrict)
    {
        const string Rich = "<r><rPr><b/></rPr><t>to</t></r><r><t xml:space=\"preserve\"> be</t></r><rPh><t>tu bi</t></rPh>";
        var cells = $"<c t=\"s\"><v>1</v></c>|<c t=\"inlineStr\"><is>{Rich}</is></c>|<c t=\"str\"><f>x</f><v>a_x000D_b_x005F_x0041_</v></c>"
            + "|<c t=\"d\"><v>2024-02-29T00:00:00Z</v></c>|<c t=\"b\"><v>0</v></c>";
        var book = new Book(Book.Rows("a|b|c|d|e", cells)) { IsStrict = isStrict, Texts = $"<si><t/></si><si>{Rich}</si>" };
        Assert.Equal(("""[{"a":"to be","b":"to be","c":"a\rb_x0041_","d":"2024-02-29","e":false}]""", ""), await ReadAsync(book));
    }

    [Fact]
    public async Task Shared_texts_that_do_not_stay_in_memory_should_be_found_in_any_order()
    {
        int[] numbers = [340, 0, 301, 302, 301, 317, 399, 280];
        var texts = Enumerable.Range(0, 400).Select(i => $"<si><t>é{i}{(numbers.Contains(i) ? "" : new string('x', 16_000))}</t></si>");
        var book = new Book(Book.Rows(["word", .. numbers.Select(i => $"<c t=\"s\"><v>{i}</v></c>")])) { Texts = string.Concat(texts) };
        Assert.Equal(JsonSerializer.Serialize(numbers.Select(i => new { word = $"é{i}" }), Plain), (await ReadAsync(book)).Records);
    }

    [Theory]
    [InlineData("mm:ss.000", "0.000965925925925926", "\"00:01:23.456\"")]
    [InlineData("20", "0.5", "\"12:00:00\"")]
    [InlineData("20", "1.25", "\"30:00:00\"")]
    [InlineData("46", "1.34375", "\"32:15:00\"")]
    [InlineData("[h]:mm", "1.34375", "\"32:15:00\"")]
    [InlineData("[Red][mm]:ss", "-0.25", "\"-06:00:00\"")]
    [InlineData("14", "15", "\"1900-01-15\"")]
    [InlineData("14", "61", "\"1900-03-01\"")]
    [InlineData("31", "45351", "\"2024-02-29\"")]
    [InlineData("[$-409]mmmm\\ yyyy;@", "45351.999999999", "\"2024-03-01\"")]
    [InlineData("yyyy-mm-dd hh:mm:ss.000", "45351.50000142361", "\"2024-02-29T12:00:00.123\"")]
    [InlineData("14", "43889", "\"2024-02-29\"", true)]
    [InlineData("20", "0.5", "\"12:00:00\"", true)]
    [InlineData("0.0\" days\"", "1.5", "1.5")]
    [InlineData("#,##0.00\\ [$USD]", "1.5", "1.5")]
    [InlineData("General", "9007199254740993", "9007199254740993")]
    public async Task A_number_should_be_what_its_format_makes_of_it(string format, string number, string expected, bool countsFrom1904 = false)
    {
        var book = new Book(Book.Rows("id|v", $"1|<c s=\"1\"><v>{number}</v></c>")) { Formats = [format], CountsFrom1904 = countsFrom1904 };
        Assert.Equal(($$"""[{"id":1,"v":{{expected}}}]""", ""), await ReadAsync(book));
    }

    [Theory]
    [InlineData("<c><f>A2*2</f><v/></c>", "null", "Formulas without a saved value (1, the first in B2)")]
    [InlineData("<c t=\"e\"><f>1/0</f><v>#DIV/0!</v></c>", "null", "errors such as #DIV/0! in place of values (1, the first in B2)")]
    [InlineData("<c s=\"1\"><v>1067</v></c>", "1067", "leading zeros (1, the first in B2)")]
    [InlineData("<c s=\"2\"><v>99999999</v></c>", "99999999", "the format of a date that can be none")]
    public async Task A_value_that_is_not_loaded_as_it_is_shown_should_get_a_note(string cell, string expected, string note)
    {
        var (records, notes) = await ReadAsync(new Book(Book.Rows("id|v", "1|" + cell, "2|5")) { Formats = ["00000", "14"] });
        Assert.Equal($$"""[{"id":1,"v":{{expected}}},{"id":2,"v":5}]""", records);
        Assert.Contains(note, notes, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("00000", "1067", "01067")]
    [InlineData("00000", "10115", "10115")]
    [InlineData("0#\" \"##\" \"##\" \"##\" \"##", "612345678", "06 12 34 56 78")]
    [InlineData(@"000\.000\.000\-00", "1234567890", "012.345.678-90")]
    public async Task Leading_zeros_should_be_kept_when_that_is_asked_for(string format, string number, string shown)
    {
        var book = new Book(Book.Rows("code", $"<c s=\"1\"><v>{number}</v></c>")) { Formats = [format] };
        Assert.Equal(($$"""[{"code":"{{shown}}"}]""", ""), await ReadAsync(book, "\"leading_zeros\": true"));
    }

    [Theory]
    [InlineData("0", """[{"v":null},{"v":null}]""")]
    [InlineData("4", """[{"v":0},{"v":4}]""")]
    public async Task Formulas_that_were_all_saved_as_0_should_have_no_value(string second, string expected)
    {
        var book = new Book(Book.Rows("id|v", "1|<c><f>A2*2</f><v>0</v></c>", $"2|<c><f>A3*2</f><v>{second}</v></c>")) { IsUncalculated = true };
        var (records, notes) = await ReadAsync(book);
        Assert.Equal(expected, records.Replace("\"id\":1,", "").Replace("\"id\":2,", ""));
        Assert.Equal(second == "0", notes.Contains("Formulas without a saved value", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_word_for_a_missing_value_should_stay_a_text_among_texts() => Assert.Equal(
        """[{"state":"open","model":"Golf"},{"state":"NaN","model":911},{"state":"undefined","model":"None"},{"state":"shut","model":"Polo"}]""",
        (await ReadAsync(new Book(Book.Rows("state|model", "open|Golf", $"{Book.Text("NaN")}|911", "undefined|None", "shut|Polo")))).Records);

    [Fact]
    public async Task A_decimal_comma_should_count_for_the_texts_of_a_sheet_alone() => Assert.Equal(
        """[{"a":1.234,"b":1.234},{"a":12.5,"b":12.5}]""",
        (await ReadAsync(
            new Book(Book.Rows("a|b", "<c><v>1.234</v></c>|<c><v>1.234</v></c>", $"<c><v>12.5</v></c>|{Book.Text("12,5")}")),
            """ "decimal": ",", "types": {"b": "Float"} """)).Records);

    [Fact]
    public async Task A_time_without_a_day_should_be_no_date()
    {
        var book = new Book(Book.Rows("id|born", "1|<c s=\"1\"><v>0</v></c>")) { Formats = ["14"] };
        var found = await DescribeAsync(book.ToBytes(), """ "types": {"born": "Date"} """);
        Assert.Contains("is a time without a day", found.ToJsonString(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("", "\"4111111111111111\"")]
    [InlineData("<fills count=\"1\"><fill></fill></fills>", "4111111111111111")]
    public async Task Sixteen_digits_in_a_text_should_be_a_number_only_in_an_export_of_an_earlier_version(string fills, string expected)
    {
        var book = new Book(Book.Rows("card", "<c t=\"str\"><v>4111111111111111</v></c>", Book.Text("9792000000000001"))) { Fills = fills };
        Assert.Equal($$"""[{"card":{{expected}}},{"card":"9792000000000001"}]""", (await ReadAsync(book)).Records);
    }

    [Fact]
    public async Task Merged_cells_should_have_their_value_in_each_row_and_hidden_ones_be_loaded_with_a_note()
    {
        var rows = Book.Rows("Sales", "region|n", "North|1", "|2", "|3", "|4").Replace("<row r=\"4\"", "<row r=\"4\" hidden=\"1\"", StringComparison.Ordinal);
        var (records, notes) = await ReadAsync(new Book(
            rows, "<cols><col min=\"2\" max=\"2\" hidden=\"1\"/></cols>", "<mergeCells><mergeCell ref=\"A1:B1\"/><mergeCell ref=\"A3:A5\"/></mergeCells>"));
        Assert.Equal("""[{"region":"North","n":1},{"region":"North","n":2},{"region":"North","n":3},{"region":null,"n":4}]""", records);
        Assert.Matches(@"above them \(2, the first in A4\).*Hidden rows \(1, the first in A4\).*Hidden columns \(1, the first in B2\)", notes);
    }

    [Theory]
    [InlineData(null, false, "a chart")]
    [InlineData("<sheetData><row r=\"1\"><c r=\"A1\" s=\"0\"/></row></sheetData>", false, "empty")]
    [InlineData("<sheetData><row r=\"1\"><c r=\"A1\"><v>1</v></c></row></sheetData>", true, "hidden")]
    public async Task The_first_sheet_that_is_shown_and_has_values_should_be_read(string? first, bool isHidden, string reason) => Assert.Equal(
        (People, $"Sheet 'people' was read, because the first is {reason}: 'sheet' chooses another"),
        await ReadAsync(new Book(("first", first, isHidden), ("people", $"<sheetData>{PeopleRows}</sheetData>", false))));

    [Theory]
    [InlineData(",,,/,Sales 2024,,/,sku,name,n/,x1,a,5", """[{"sku":"x1","name":"a","n":5}]""", "Line 2 stands above the header")]
    [InlineData(",Sales,,,/,sku,,n,/,x1,,5,", """[{"sku":"x1","n":5}]""", "Line 1 stands above the header")]
    [InlineData("Sales,,/sku,2023,2024/x1,4,5", """[{"sku":"x1","2023":4,"2024":5}]""", "Line 1 stands above the header")]
    [InlineData("Sales,,/as,,planned/sku,name,n/x1,a,5/x2,b,6", """[{"sku":"x1","name":"a","n":5},{"sku":"x2","name":"b","n":6}]""", "Line 1 stands above")]
    [InlineData(",sku,n/0,x1,5", """[{"column_1":0,"sku":"x1","n":5}]""", "Column 1 has no name")]
    [InlineData(",sku,name/ann,x1,a", """[{"column_1":"ann","sku":"x1","name":"a"}]""", "Column 1 has no name")]
    [InlineData("sku,Sales,/,Q1,Q2/x1,4,5", null, "the header seems to have two rows")]
    [InlineData(",Sales,Costs/sku,net,net/x1,4,5", null, "the header seems to have two rows")]
    public async Task An_ordinary_table_should_load_or_be_refused_for_its_true_cause_as_a_sheet_and_as_csv(string table, string? expected, string said)
    {
        var rows = table.Split('/');
        var book = new Book(Book.Rows([.. rows.Select(row => row.Replace(',', '|'))]));
        foreach (var file in (byte[][])[book.ToBytes(), Encoding.UTF8.GetBytes(string.Join('\n', rows))])
        {
            var found = await DescribeAsync(file, "");
            Assert.Contains(said, found[expected is null ? "refused_lines" : "notes"]![0]!.ToJsonString(Plain), StringComparison.Ordinal);
            if (expected is not null) Assert.Equal((expected, "sku"), (found["preview"]!.ToJsonString(), (string?)found["primary_key"]));
        }
    }

    [Fact]
    public async Task A_binary_or_damaged_workbook_should_be_refused_by_name()
    {
        using var binary = new MemoryStream();
        using (var zip = new ZipArchive(binary, ZipArchiveMode.Create)) zip.CreateEntry("xl/workbook.bin");
        Assert.Contains("(.xlsb)", (string?)(await DescribeAsync(binary.ToArray(), ""))["error"], StringComparison.Ordinal);
        foreach (var rows in (string[])["<row><c t=\"s\"><v>7</v></c></row>", "<row><c><v>1</v></row>", "<row><c r=\"?\"><v>1</v></c></row>"])
            Assert.StartsWith("The workbook cannot be read: ", (string?)(await DescribeAsync(new Book(rows).ToBytes(), ""))["error"], StringComparison.Ordinal);
    }

    [Fact]
    [StartsProcesses]
    public async Task Openpyxl_should_open_an_export_and_what_it_writes_should_load()
    {
        const string Records = """
            [{"id":2652958349066240,"card":"4111111111111111","text":" a\r\nb <&> é ","word":"NULL","n":1.5,"ok":true},
             {"id":9007199254740993,"card":"007","text":"=1+1","word":"NULL","n":null,"ok":false}]
            """;
        const string Script = """
            import datetime, json, sys, openpyxl
            book = openpyxl.load_workbook(sys.argv[1])
            print(json.dumps([[cell.value for cell in row] for row in book.active.rows]))
            book.save(sys.argv[2])
            book = openpyxl.Workbook()
            sheet = book.create_sheet("times")
            sheet.append(["id", "day", "at", "took", "sum"])
            sheet.append([1, datetime.date(1900, 1, 15), datetime.time(0, 1, 23, 456000), datetime.timedelta(hours=36), "=A2*2"])
            book.save(sys.argv[3])
            """;
        const string Select = "SELECT id, card, `text`, word, n, ok FROM ";
        await ImportAsync(fixture.Write("cards.json", Records));
        var (exported, saved, made) = (fixture.Folder.Below("exported.xlsx"), fixture.Folder.Below("saved.xlsx"), fixture.Folder.Below("made.xlsx"));
        await ExportAsync(Select + "cards", exported);
        using var python = Processes.Start(
            new ProcessStartInfo("/usr/bin/python3", ["-W", "error::UserWarning", "-c", Script, exported, saved, made]) { RedirectStandardOutput = true });
        var seen = await python.StandardOutput.ReadToEndAsync(TestContext.Current.CancellationToken);
        await python.WaitForExitAsync(TestContext.Current.CancellationToken);
        Assert.Equal(0, python.ExitCode);
        Assert.Equal(
            """[["id","card","text","word","n","ok"],["2652958349066240","4111111111111111"," a\r\nb <&> é ","NULL",1.5,true],"""
            + """["9007199254740993","007","=1+1","NULL",null,false]]""",
            JsonNode.Parse(seen)!.ToJsonString(Plain));

        await ImportAsync(saved);
        const string Some = "SELECT id, card, word, n, ok FROM ";
        Assert.Equal(await fixture.SelectAsync(Some + "cards"), await fixture.SelectAsync(Some + "saved"));
        Assert.Contains("Formulas without a saved value", await ImportAsync(made), StringComparison.Ordinal);
        Assert.Equal(
            """[{"day":"1900-01-15","at":"00:01:23.456","took":"36:00:00"}]""", await fixture.SelectAsync("SELECT `day`, `at`, took FROM made"));
    }

    [Fact]
    public async Task An_export_should_load_to_the_same_records_also_with_odd_texts_and_long_numbers()
    {
        await ImportAsync(fixture.Write("odd.json", """
            [{"id":2652958349066240,"a":"","b":"\u001b_x0041_\r","c":"n/a","d":-4111111111111111,"e":"4111111111111111"},
             {"id":9007199254740993,"a":null,"b":" \t","c":2,"d":1e300,"e":"=\"007\""}]
            """));
        await ExportAsync("odd", fixture.Folder.Below("odd_again.xlsx"));
        await ImportAsync(fixture.Folder.Below("odd_again.xlsx"));
        const string Select = "SELECT id, a, b, c, d, e FROM ";
        Assert.Equal(await fixture.SelectAsync(Select + "odd"), await fixture.SelectAsync(Select + "odd_again"));
    }

    private async Task<(string Records, string Notes)> ReadAsync(Book book, string options = "")
    {
        var found = await DescribeAsync(book.ToBytes(), options);
        Assert.True(found["error"] is null && (int)found["refused"]! == 0, found.ToJsonString());
        return (found["preview"]!.ToJsonString(Plain), string.Join(". ", found["notes"]!.AsArray().Select(note => (string?)note)));
    }

    private async Task<JsonNode> DescribeAsync(byte[] file, string options)
    {
        var id = (await fixture.Node.DoAsync(JsonSerializer.Serialize(new { operation = "upload_file", data = file })))["upload_id"];
        var call = $$"""{"operation": "describe_upload", "upload_id": "{{id}}"{{(options.Length == 0 ? "" : ", " + options)}}}""";
        var found = await fixture.Node.CallAsync(call, SecuredNode.Basic("admin"));
        await fixture.Node.DoAsync($$"""{"operation": "delete_upload", "upload_id": "{{id}}"}""");
        return found.Body;
    }

    private async Task<string> ImportAsync(string path)
    {
        var (code, said) = await fixture.RunAsync((node, output) =>
            new FileImport(node, output, new ProgressLine(null)).RunAsync(path, TableChoice.OfFile(path, null), null, [], default));
        Assert.True(code == 0, said);
        return said;
    }

    private async Task ExportAsync(string source, string path)
    {
        using var node = NodeClient.Connect(fixture.Target);
        await ExportCommand.SaveAsync(node, await ExportCommand.SearchOfAsync(node, source, null, default), path, "xlsx", isGuarded: true, default);
    }
}
