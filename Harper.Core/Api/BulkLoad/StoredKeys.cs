using System.Text;
using Harper.Core.Commit;
using Harper.Core.Keys;
using Harper.Core.Reading;
using Harper.Core.Schema;

namespace Harper.Core.BulkLoad;

/// <summary>Finds how a table without a type for its key stores keys such as 2. A file must name them in the same way, or it would double the records.</summary>
internal static class StoredKeys
{
    private const int MostTried = 1000;

    /// <summary>Null: the table has such keys in both forms, or in none.</summary>
    public static bool? NumbersAreTexts(IReadView view, TableDefinition table)
    {
        if (table.KeyType is not (null or "Any")) return null;
        using var first = view.Scan(table);

        // A node may hold no record of a spread table.
        if (!first.MoveNext()) return table.Find(table.PrimaryKey)?.Unchecked.Name() is { } found ? found == "String" : null;
        var hasTexts = HasNumberAsText(view, table);
        return hasTexts == first.Current.Key.Span[0] < TableState.FirstOfText ? null : hasTexts;
    }

    private static bool HasNumberAsText(IReadView view, TableDefinition table)
    {
        using var records = view.Scan(table, after: KeyCodec.FromText("/"));
        for (var tried = 0; tried < MostTried && records.MoveNext(); tried++)
        {
            if (records.Current.Key.Span[0] > '9') break;
            if (CellCoercion.IsUsualNumber(Encoding.UTF8.GetString(records.Current.Key.Span))) return true;
        }
        return false;
    }
}
