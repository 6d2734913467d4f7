using System.Text;
using System.Text.Json;
using MiniExcelLibs;
using MiniExcelLibs.OpenXml;

namespace Harper.Host.CommandLine;

/// <summary>Turns a JSON list of records, which lies in a file, into the formats that a node does not write. One record at a time is in memory.</summary>
internal static class RecordFiles
{
    private const int MaxRows = 1_048_575, MaxColumns = 16_384, MaxCellLetters = 32_767;

    /// <summary>Excel keeps 15 digits of a number.</summary>
    private const double LargestExact = 1e15;

    private static readonly JsonSerializerOptions Deep = new() { MaxDepth = 256 };

    public static async Task WriteLinesAsync(Stream list, Stream to, CancellationToken cancellation)
    {
        await foreach (var record in Read(list, cancellation).ConfigureAwait(false))
            await to.WriteAsync(Encoding.UTF8.GetBytes(record.GetRawText() + "\n"), cancellation).ConfigureAwait(false);
    }

    /// <exception cref="CommandFailure">The records do not fit into a sheet.</exception>
    public static async Task WriteWorkbookAsync(Stream list, Stream to, CancellationToken cancellation)
    {
        var (names, rows) = (new OrderedDictionary<string, object?>(), 0);
        await foreach (var record in Read(list, cancellation).ConfigureAwait(false))
        {
            foreach (var field in record.EnumerateObject())
            {
                names.TryAdd(field.Name, null);
                if (CellOf(field.Value) is string { Length: > MaxCellLetters })
                    throw new CommandFailure(
                        $"'{field.Name}' of record {rows + 1} is longer than the {MaxCellLetters} characters of a cell: export CSV or JSON");
            }
            if (++rows > MaxRows || names.Count > MaxColumns)
                throw new CommandFailure($"a sheet holds {MaxRows} records of {MaxColumns} attributes: export CSV");
        }
        var settings = new OpenXmlConfiguration { TableStyles = TableStyles.None, EnableConvertByteArray = false };
        // The library's asynchronous writer puts an element among the rows, where the format allows none.
        to.SaveAs(Rows().ToBlockingEnumerable(cancellation), excelType: ExcelType.XLSX, configuration: settings);

        async IAsyncEnumerable<Dictionary<string, object?>> Rows()
        {
            await foreach (var record in Read(list, cancellation).ConfigureAwait(false))
            {
                var row = new Dictionary<string, object?>(names);
                foreach (var field in record.EnumerateObject()) row[field.Name] = CellOf(field.Value);
                yield return row;
            }
        }
    }

    private static IAsyncEnumerable<JsonElement> Read(Stream list, CancellationToken cancellation)
    {
        list.Position = 0;
        return JsonSerializer.DeserializeAsyncEnumerable<JsonElement>(list, Deep, cancellation);
    }

    private static object? CellOf(JsonElement value) => value.ValueKind switch
    {
        JsonValueKind.Null => null,
        JsonValueKind.String => value.GetString(),
        JsonValueKind.True or JsonValueKind.False => value.GetBoolean(),
        JsonValueKind.Number when Math.Abs(value.GetDouble()) < LargestExact => value.GetDouble(),
        _ => value.GetRawText(),
    };
}
