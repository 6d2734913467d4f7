using System.Text.Json;
using Harper.Core.BulkLoad;
using Harper.Core.Operations;
using Harper.Host.BulkLoad;

namespace Harper.Host.CommandLine;

/// <summary>A node that is asked for CSV refuses in CSV too: with a header and one row.</summary>
internal static class CsvRefusal
{
    /// <summary>The refusal as it is in JSON, or else the text itself.</summary>
    public static JsonElement Read(string text)
    {
        try
        {
            using var lines = new StringReader(text);
            if (new CsvHelperReader().Read(lines).Take(2).ToList() is [var names, var cells])
                return JsonSerializer.SerializeToElement(names.Zip(cells).DistinctBy(one => one.First).ToDictionary(one => one.First, one => Of(one.Second)));
        }
        catch (OperationError)
        {
            // What is no CSV is shown as it came.
        }
        return JsonSerializer.SerializeToElement(text);
    }

    private static JsonElement Of(string cell) =>
        CellCoercion.IsContainer(cell) ? JsonElement.Parse(cell) : JsonSerializer.SerializeToElement(FormulaGuard.Remove(cell));
}
