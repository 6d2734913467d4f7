using System.Globalization;
using System.Text;
using Harper.Core.Commit;
using Harper.Core.Keys;
using Harper.Core.Reading;
using Harper.Core.Schema;

namespace Harper.Core.BulkLoad;

/// <summary>
/// Finds how a table without a type for its key stores keys such as 2. A file must name them in the same way, or it would double the records. The table is read
/// only when a file has such a key, because that may take a scan.
/// </summary>
internal sealed class StoredKeys(Func<IReadView> open, TableDefinition table)
{
    private (bool HasNumbers, bool HasTexts)? _forms;

    /// <summary>Null: the table has such keys in both forms, or in none.</summary>
    public bool? AreTexts => Forms.HasNumbers == Forms.HasTexts ? null : Forms.HasTexts;

    private (bool HasNumbers, bool HasTexts) Forms => _forms ??= FindForms();

    /// <summary>Null: the table does not tell.</summary>
    public bool? IsText(string number)
    {
        if (Forms is not (true, true)) return AreTexts;
        using var view = open();
        var isText = view.TryRead(table, KeyCodec.FromText(number), out _);
        return isText == view.TryRead(table, KeyCodec.FromNumber(double.Parse(number, CultureInfo.InvariantCulture)), out _) ? null : isText;
    }

    /// <summary>The numbers that a key such as 007 or 1,500 may stand for. A plain whole number has none, since <see cref="IsText"/> decides it.</summary>
    public static IEnumerable<double> NumbersOf(string cell)
    {
        if (cell.Length == 0 || char.IsLetter(cell[0]) || CellCoercion.IsUsualNumber(cell)) yield break;
        var (point, comma) = SpelledNumber.Both(cell);
        foreach (var spelling in (string[])[cell, point, comma])
        {
            if (double.TryParse(spelling, NumberStyles.Float, CultureInfo.InvariantCulture, out var number) && Math.Abs(number) <= CellCoercion.MaxExact)
                yield return number;
        }
    }

    /// <summary>The first of the string keys that the table has only as a number, so that loading it would duplicate a record.</summary>
    public (string Cell, int Line, double Number)? FindDuplicate(IEnumerable<(string Cell, CsvRow Row)> keys)
    {
        if (table.KeyType is not (null or "Any")) return null;
        using var view = open();
        using (var first = view.Scan(table))
        {
            if (!first.MoveNext() || first.Current.Key.Span[0] >= TableState.FirstOfText) return null;
        }

        foreach (var (cell, row) in keys)
        {
            foreach (var number in NumbersOf(cell))
            {
                if (view.TryRead(table, KeyCodec.FromNumber(number), out _) && !view.TryRead(table, KeyCodec.FromText(cell), out _))
                    return (cell, row.Line, number);
            }
        }

        return null;
    }

    private (bool HasNumbers, bool HasTexts) FindForms()
    {
        if (table.KeyType is not (null or "Any")) return default;
        using var view = open();
        using var first = view.Scan(table);
        if (first.MoveNext()) return (first.Current.Key.Span[0] < TableState.FirstOfText, HasNumberAsText(view));

        // A node may hold no record of a spread table.
        return table.Find(table.PrimaryKey)?.Unchecked.Name() is { } found ? (found != "String", found == "String") : default;
    }

    private bool HasNumberAsText(IReadView view)
    {
        using var records = view.Scan(table, after: KeyCodec.FromText("-"));
        while (records.MoveNext() && records.Current.Key.Span[0] <= '9')
            if (CellCoercion.IsUsualNumber(Encoding.UTF8.GetString(records.Current.Key.Span))) return true;
        return false;
    }
}
