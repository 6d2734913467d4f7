using System.Text;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Operations;

/// <summary>Blobs of originals lie beside their records. An export has their contents, or names them (R-BLK-08).</summary>
public sealed class ExportedBlobSpecs : IDisposable
{
    private static readonly NodeName Original = new("a");

    private readonly LoadNode _node = new();

    public void Dispose() => _node.Dispose();

    [Theory]
    [InlineData("text/html", null, """{"contentType":"text/html","base64":"YWJj"}""", "'pic' has 1 blob that a load reads as an object")]
    [InlineData("image/png", null, """{"contentType":"image/png","base64":"YWJj"}""", "unless the table declares the type Blob")]
    [InlineData("image/png", "the file is gone", "null", "'pic' has 1 blob that the file has as null")]
    public async Task A_stored_blob_should_be_exported_with_its_content_or_be_named(string type, string? failure, string expected, string note)
    {
        var change = Records.Put("k", ("pic", Reference(type)));
        await _node.Node.DoAsync($$"""{"operation":"create_table","table":"{{change.Table}}","primary_key":"id"}""");
        var database = _node.Node.Databases.Find(new DatabaseName("data"))!;
        await database.CommitAsync(new CommitRequest.LooseBlob(Original, new BlobPiece("1", 0, true, failure, "abc"u8.ToArray())));
        await database.CommitAsync(TestDatabase.FromOriginal(Original, Original, 500, 500, change) with { HasBlobs = true });

        var job = await _node.RunAsync($$$"""
            {"operation":"export_local","format":"json","path":"{{{_node.Folder}}}","filename":"out",
             "search_operation":{"operation":"search_by_id","table":"{{{change.Table}}}","ids":["k"],"get_attributes":["pic"]}}
            """);
        Assert.Contains(note, job.Message, StringComparison.Ordinal);
        Assert.Equal($"[{{\"pic\":{expected}}}]", await File.ReadAllTextAsync($"{_node.Folder}/out.json", TestContext.Current.CancellationToken));
    }

    [Fact]
    public async Task A_blob_that_SQL_cannot_copy_should_be_copied_as_the_refusal_says()
    {
        const string blob = """{"contentType":"image/png","base64":"YWJj"}""";
        await _node.Node.DoAsync("""
            {"operation":"create_table","table":"Task","primary_key":"id",
             "attributes":[{"name":"id","type":"ID"},{"name":"file","type":"Blob"},{"name":"attachment","type":"Blob"}]}
            """);
        await _node.Node.DoAsync($$"""{"operation":"insert","table":"Task","records":[{"id":"a","file":{{blob}}}]}""");
        var refused = await _node.Node.CallAsync("""{"operation":"sql","sql":"UPDATE data.Task SET attachment = file"}""");
        Assert.Contains("as CSV with export_local, and load that file with 'action': 'upsert' and 'columns'", refused.Error, StringComparison.Ordinal);

        var file = await ExportAsync("csv", "\"id\",\"file\"");
        await _node.RunAsync($$$"""{"operation":"csv_file_load","table":"Task","file_path":"{{{file}}}","action":"upsert","columns":{"file":"attachment"}}""");
        var both = await File.ReadAllTextAsync(await ExportAsync("json", "\"file\",\"attachment\""), TestContext.Current.CancellationToken);
        Assert.Equal($$"""[{"file":{{blob}},"attachment":{{blob}}}]""", both);

        async Task<string> ExportAsync(string format, string attributes)
        {
            await _node.RunAsync($$$"""
                {"operation":"export_local","format":"{{{format}}}","path":"{{{_node.Folder}}}","filename":"tasks",
                 "search_operation":{"operation":"search_by_id","table":"Task","ids":["a"],"get_attributes":[{{{attributes}}}]}}
                """);
            return $"{_node.Folder}/tasks.{format}";
        }
    }

    /// <summary>What stands in a record for content beside it: <c>[{type}, 0, "1"]</c>.</summary>
    private static byte[] Reference(string type)
    {
        byte[] content = [0x93, 0xDE, 0, 1, 0xA4, .. "type"u8, (byte)(0xA0 + type.Length), .. Encoding.ASCII.GetBytes(type), 0, 0xA1, (byte)'1'];
        return [0xC7, (byte)content.Length, 0x0B, .. content];
    }
}
