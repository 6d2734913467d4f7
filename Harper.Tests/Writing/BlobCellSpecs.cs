using System.Buffers;
using System.Text.Json;
using Harper.Core.BulkLoad;
using Xunit;

namespace Harper.Tests.Writing;

/// <summary>A load gives a Blob attribute the text of its cell, unless the cell is a blob as an export writes it.</summary>
public sealed class BlobCellSpecs
{
    [Theory]
    [InlineData("""{"title":"a document"}""", JsonValueKind.String)]
    [InlineData("[1, 2]", JsonValueKind.String)]
    [InlineData("""{"contentType":"text/plain","base64":"aGk="}""", JsonValueKind.Object)]
    public void A_cell_of_json_should_stay_a_text_unless_it_is_a_blob(string cell, JsonValueKind kind)
    {
        var written = new ArrayBufferWriter<byte>();
        using (var json = new Utf8JsonWriter(written)) CellCoercion.Write(json, cell, "Blob");
        var value = JsonElement.Parse(written.WrittenSpan);
        Assert.Equal((kind, cell), (value.ValueKind, value.ToString()));
    }
}
