using System.Globalization;
using System.Text.RegularExpressions;
using Harper.Core.Identity;

namespace Harper.Core.Schema;

/// <summary>Tables that have lost their name to a declaration or a drop, and keep their rows on this node under another (rule 54).</summary>
internal static partial class DisplacedTables
{
    public static TableName NameOf(TableName table, double version) => new(string.Create(CultureInfo.InvariantCulture, $"{table}_before_{version:0}"));

    public static TableName NameOfDropped(TableName table, double version) =>
        new(string.Create(CultureInfo.InvariantCulture, $"{table}_dropped_{version:0}"));

    /// <summary>The dropped table whose rows this one keeps; null: it is no such table.</summary>
    public static string? SavedFrom(TableDefinition table) =>
        table.Replicate == false && Dropped().Match(table.Name.Value) is { Success: true } match ? match.Groups[1].Value : null;

    /// <summary>Each lasts until its table is dropped.</summary>
    public static IEnumerable<string> Alarms(DatabaseCatalog catalog) => OfDeclarations(catalog).Concat(
        from table in catalog.Tables.Values
        let dropped = SavedFrom(table)
        where dropped is not null
        let columns = catalog.Find(new TableName(dropped)) is { HasLocalConstraints: true } ? " or one of its columns" : ""
        select $"Table '{catalog.Database}.{dropped}'{columns} was dropped or truncated by a node that may not have received all its rows, "
            + $"or was rewritten by such a node. This node keeps those rows in '{catalog.Database}.{table.Name}': "
            + "export what you need, and run drop_table for it on this node");

    private static IEnumerable<string> OfDeclarations(DatabaseCatalog catalog) =>
        from table in catalog.Tables.Values
        where table.Replicate == false && catalog.Hidden.Count > 0
        let former = Aside().Match(table.Name.Value)
        where former.Success
        select $"Another node has declared '{catalog.Database}.{former.Groups[1]}' by SQL, so the records that this node had under that name are now in "
            + $"'{table.Name}': copy what you need, and drop that table here";

    [GeneratedRegex("^(.+)_before_[0-9]{10,}$")]
    private static partial Regex Aside();

    [GeneratedRegex("^(.+)_dropped_[0-9]{13}$")]
    private static partial Regex Dropped();
}
