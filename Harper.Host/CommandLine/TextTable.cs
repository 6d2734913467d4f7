using System.Globalization;
using System.Text.Json;
using Spectre.Console;

namespace Harper.Host.CommandLine;

/// <summary>Writes records as a table. One that is wider than the terminal is written record by record instead, so that no value is cut.</summary>
internal static class TextTable
{
    private const string Between = " │ ";

    /// <param name="width">Of the terminal; null: a line may have any length.</param>
    public static void Write(IReadOnlyList<JsonElement> records, TextWriter output, int? width)
    {
        var rows = records.Select(CellsOf).ToList();
        var names = rows.SelectMany(row => row.Keys).Distinct().ToList();
        if (names.Count == 0) return;
        var widths = names.ConvertAll(name => Math.Max(name.GetCellWidth(), rows.Max(row => row.GetValueOrDefault(name).Text?.GetCellWidth() ?? 0)));
        if (widths.Sum() + (Between.Length * (names.Count - 1)) > width)
        {
            var widest = names.Max(name => name.GetCellWidth());
            foreach (var row in rows)
            {
                output.WriteLine(new string('─', Math.Min(width.Value, 40)));
                foreach (var (name, cell) in row) output.WriteLine(Padded((name, false), widest) + Between + cell.Text);
            }
            return;
        }
        output.WriteLine(string.Join(Between, names.Select((name, i) => Padded((name, false), widths[i]))).TrimEnd());
        output.WriteLine(string.Join("─┼─", widths.Select(one => new string('─', one))));
        foreach (var row in rows) output.WriteLine(string.Join(Between, names.Select((name, i) => Padded(row.GetValueOrDefault(name), widths[i]))).TrimEnd());
    }

    private static OrderedDictionary<string, (string? Text, bool IsNumber)> CellsOf(JsonElement record)
    {
        var cells = new OrderedDictionary<string, (string?, bool)>();
        if (record.ValueKind != JsonValueKind.Object) cells["value"] = CellOf("", record);
        else foreach (var field in record.EnumerateObject()) cells[Terminal.Printable(field.Name)] = CellOf(field.Name, field.Value);
        return cells;
    }

    private static (string, bool) CellOf(string name, JsonElement value) => value.ValueKind switch
    {
        JsonValueKind.Number when name is "__createdtime__" or "__updatedtime__" && value.GetDouble() is > 0 and < 1e14 and var time =>
            (DateTimeOffset.FromUnixTimeMilliseconds((long)time).ToString("yyyy-MM-dd'T'HH:mm:ss.fff'Z'", CultureInfo.InvariantCulture), false),
        JsonValueKind.Number => (value.GetRawText(), true),
        JsonValueKind.String => (Terminal.Printable(TextOf(value)), false),
        _ => (Terminal.Printable(value.GetRawText()), false),
    };

    /// <summary>A text with half a surrogate pair is shown as JSON spells it.</summary>
    private static string TextOf(JsonElement text)
    {
        try
        {
            return text.GetString()!;
        }
        catch (InvalidOperationException)
        {
            return text.GetRawText();
        }
    }

    private static string Padded((string? Text, bool IsNumber) cell, int width)
    {
        var room = new string(' ', Math.Max(0, width - (cell.Text?.GetCellWidth() ?? 0)));
        return cell.IsNumber ? room + cell.Text : cell.Text + room;
    }
}
