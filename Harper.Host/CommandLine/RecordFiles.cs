using System.Text;
using System.Text.Json;
using Harper.Core.BulkLoad;
using Harper.Host.BulkLoad.Excel;

namespace Harper.Host.CommandLine;

/// <summary>Turns a JSON list of records, which lies in a file, into the formats that a node does not write. One record at a time is in memory.</summary>
internal static class RecordFiles
{
    private const int MaxRows = 1_048_575, MaxColumns = 16_384, MaxCellLetters = 32_767, MaxNotes = 5;

    private static readonly JsonSerializerOptions Deep = new() { MaxDepth = 256 };

    public static async Task WriteLinesAsync(Stream list, Stream to, CancellationToken cancellation)
    {
        await foreach (var record in Read(list, cancellation).ConfigureAwait(false))
            await to.WriteAsync(Encoding.UTF8.GetBytes(record.GetRawText() + "\n"), cancellation).ConfigureAwait(false);
    }

    /// <returns>What an import of the workbook must be told.</returns>
    /// <exception cref="CommandFailure">The records do not fit into a sheet.</exception>
    public static async Task<string[]> WriteWorkbookAsync(Stream list, Stream to, CancellationToken cancellation)
    {
        var (columns, rows, withJson) = (new OrderedDictionary<string, int>(), 0, new SortedSet<string>(StringComparer.Ordinal));
        await foreach (var record in Read(list, cancellation).ConfigureAwait(false))
        {
            foreach (var field in record.EnumerateObject())
            {
                columns.TryAdd(field.Name, columns.Count);
                if (WorkbookWriter.TextOf(field.Value) is not { } text) continue;
                if (text.Length > MaxCellLetters)
                    throw new CommandFailure(
                        $"'{field.Name}' of record {rows + 1} is longer than the {MaxCellLetters} characters of a cell: export CSV or JSON");
                if (field.Value.ValueKind == JsonValueKind.String && CellCoercion.IsContainer(text)) withJson.Add(field.Name);
            }
            if (++rows > MaxRows || columns.Count > MaxColumns)
                throw new CommandFailure($"a sheet holds {MaxRows} records of {MaxColumns} attributes: export CSV");
        }
        using var sheet = new WorkbookWriter(to, columns.Keys, rows);
        var values = new JsonElement[columns.Count];
        await foreach (var record in Read(list, cancellation).ConfigureAwait(false))
        {
            Array.Clear(values);
            foreach (var field in record.EnumerateObject()) values[columns[field.Name]] = field.Value;
            sheet.WriteRow(values);
        }
        return [.. withJson.Take(MaxNotes).Select(name => $"'{name}' has texts that an import reads as JSON, unless it is told --types {name}=String")];
    }

    private static IAsyncEnumerable<JsonElement> Read(Stream list, CancellationToken cancellation)
    {
        list.Position = 0;
        return JsonSerializer.DeserializeAsyncEnumerable<JsonElement>(list, Deep, cancellation);
    }
}
