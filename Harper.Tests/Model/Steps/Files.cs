using System.Text.Json;
using System.Text.RegularExpressions;
using Harper.Tests.Model.Expected;
using Harper.Tests.Model.Real;
using Harper.Tests.Model.Roads;

namespace Harper.Tests.Model.Steps;

/// <summary>Loads names and counts from CSV as people write it: with quotes only where they are needed. The first name is plainly a text.</summary>
internal sealed record Load(char Node, Table Table, (string Key, string Name, int? Count)[] Lines) : StepAt(Node)
{
    private string Csv => "id,name,count\n" + string.Concat(Lines.Select(line => $"{line.Key},{Cell(line.Name)},{line.Count}\n"));

    private Write[] Writes =>
        [.. Lines.Select(line => new Write(Verb.Upsert, Table, line.Key, Json.Of(new { name = line.Name, count = line.Count }).ToValues()))];

    public override bool NeedsMajority => Table == Shop.Seat;

    public override bool Applies(World world) =>
        base.Applies(world) && world.Expected.Takes(Node, Writes) && (Table != Shop.Vault || world.Expected.IsWhole)
        && Writes.All(write => world.FindsHolders(Node, Table, write.Key));

    public override async Task RunAsync(World world)
    {
        if (Csv.Length % 2 == 0) await world.Real[Node].JobAsync(new { operation = "csv_data_load", table = Table.Name, action = "upsert", data = Csv });
        else await UploadAsync(world.Real[Node]);
        foreach (var write in Writes) world.Expected.Apply(Node, write);
    }

    public override string ToString() => $"{Node}: Load into {Table} {Json.Text(Csv)}";

    private async Task UploadAsync(RealNode node)
    {
        var upload = await node.DoAsync(new { operation = "upload_file", data = Convert.ToBase64String(System.Text.Encoding.UTF8.GetBytes(Csv)) });
        try
        {
            await node.JobAsync(new { operation = "import_upload", table = Table.Name, action = "upsert", upload_id = upload.GetProperty("upload_id") });
        }
        catch (Refusal)
        {
            await node.DoAsync(new { operation = "delete_upload", upload_id = upload.GetProperty("upload_id") });
            throw;
        }
    }

    private static string Cell(string text) => text.AsSpan().ContainsAny(",\"\n") ? $"\"{text.Replace("\"", "\"\"", StringComparison.Ordinal)}\"" : text;
}

/// <summary>Exports a table, and loads the file into an empty table of the same kind.</summary>
internal sealed partial record Export(char Node, Table Table, string Format) : StepAt(Node)
{
    /// <summary>An export of a spread table fails while holders are away, and no node may write all records of the strict table to a file.</summary>
    public override bool Applies(World world) => base.Applies(world) && Table != Shop.Vault
        && (!Table.IsSpread || world.Expected.IsWhole) && world.Expected.Search(Node, new Query(Table)).Count > 0;

    public override async Task RunAsync(World world)
    {
        var (node, road, copy) = (world.Real[Node], world.By(Via.Operations, Node), Table.IsDeclared ? Shop.Copy : Shop.LooseCopy);
        var (expected, file) = (world.Expected.Search(Node, new Query(Table)), node.Folder.Below($"export.{Format}"));
        var search = OperationsRoad.Search(new Query(Table));
        var job = await ExportAsync(node, search, file);
        if (Format == "csv" && Formula().Match(await File.ReadAllTextAsync(file)) is { Success: true } formula)
            throw new Difference(Law.TextStaysText, $"a spreadsheet would run {formula.Value}");

        // Without a type, CSV cannot tell a list from a text that spells one. An export may change such a text if it says so.
        var spellsJson = !Table.IsDeclared && expected.Values.Any(record => record.Member(Shop.Name.Name).GetString() is ['[', ..]);
        if (spellsJson && job.Member("message").ToString() is var message && message.Contains("'name'", StringComparison.Ordinal)
            && message.Contains("JSON", StringComparison.Ordinal)) return;

        // The model does not follow the copy, to which another node may have written unseen.
        if (!world.Expected.IsWhole) world.Expected.Crossed.UnionWith(expected.Keys.Select(key => (copy.Name, key)));
        await node.JobAsync(new { operation = "csv_file_load", table = copy.Name, file_path = file });
        var (before, after) = (await road.SearchAsync(new Query(Table)), await road.SearchAsync(new Query(copy)));
        if (World.Compare(road, expected, after.EnumerateArray()) is { } difference) throw new Difference(Law.ExportsLoadAsTheyWere, difference);
        foreach (var (key, record) in expected) await world.CompareBlobAsync(Law.ExportsLoadAsTheyWere, Node, copy, key, record);
        if (TimesOfCreation(before).Except(TimesOfCreation(after)).Any()) throw new Difference(Law.ExportsLoadAsTheyWere, "the times of creation differ");
        await node.DoAsync(new { operation = "delete", table = copy.Name, ids = expected.Keys });
    }

    public override string ToString() => $"{Node}: Export {Table} as {Format} and load it";

    /// <summary>A node outside a strict place writes no file of a table with relationships, so such a table is fetched.</summary>
    private async Task<JsonElement> ExportAsync(RealNode node, object search, string file)
    {
        var export = new { operation = "export_local", format = Format, path = node.Folder.Path, filename = "export", search_operation = search };
        if (!Table.IsDeclared) return await node.JobAsync(export);
        var answer = await node.ExchangeAsync("/", new { operation = "export_records", format = Format, search_operation = search }, ("Accept", null));
        await File.WriteAllTextAsync(file, answer.Status == 200 ? answer.Body : throw new Refusal(answer.Status, ToString(), answer.Body));
        return Json.Null;
    }

    private static IEnumerable<double> TimesOfCreation(JsonElement records) =>
        records.EnumerateArray().Select(record => record.Member("made")).Where(made => !made.IsNull()).Select(made => made.GetDouble());

    [GeneratedRegex("""(?<=^|,)"?=1\+1""", RegexOptions.Multiline)]
    private static partial Regex Formula();
}
