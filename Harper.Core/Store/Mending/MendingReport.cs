using System.Collections.Immutable;
using System.Globalization;
using Harper.Core.Identity;
using Harper.Core.Storage;

namespace Harper.Core.Mending;

/// <summary>What a table still has after its database was mended.</summary>
/// <param name="Rows">How many rows it has.</param>
/// <param name="Missing">By how many rows this is less than the last stored count.</param>
/// <param name="Keys">Rows that are gone or may lack their last change, as far as their keys are known.</param>
public sealed record MendedTable(TableName Name, long Rows, long Missing, ImmutableArray<string> Keys);

/// <summary>Reports what was damaged in a database, and which data is lost.</summary>
public sealed record MendingReport(DatabaseName Database, ImmutableArray<StoreDamage> Damage, ImmutableArray<MendedTable> Tables)
{
    private const int KeysShown = 20;

    /// <summary>How many rows were deleted because the definition of their table could not be read.</summary>
    public long Nameless { get; init; }

    /// <summary>Whether the unreadable parts may have held writes that are recorded nowhere else.</summary>
    public bool MayLack { get; init; }

    /// <summary>Whether rows may be missing or outdated until they are copied from a peer.</summary>
    internal bool NeedsRows { get; init; }

    public bool LosesNothing => !MayLack && Nameless == 0 && Tables.All(table => table.Missing == 0 && table.Keys.IsEmpty);

    /// <summary>The report for an operator, line by line.</summary>
    public IEnumerable<string> Lines()
    {
        foreach (var damage in Damage) yield return $"Database '{Database}': {damage}";
        foreach (var table in Tables.Where(table => table.Missing > 0 || !table.Keys.IsEmpty)) yield return Say(table);
        if (Nameless > 0) yield return string.Create(CultureInfo.InvariantCulture, $"Database '{Database}': {Nameless} rows belong to tables whose definition is lost");
        if (LosesNothing) yield return $"Database '{Database}': no row is lost";
        else if (MayLack) yield return $"Database '{Database}': recovered rows may be outdated, if their latest changes were in the damaged files";
    }

    private string Say(MendedTable table)
    {
        var missing = table.Missing == 0 ? "no row is missing" : string.Create(CultureInfo.InvariantCulture, $"{table.Missing} of {table.Rows + table.Missing} rows are missing");
        var more = table.Keys.Length > KeysShown ? string.Create(CultureInfo.InvariantCulture, $" and {table.Keys.Length - KeysShown} more") : "";
        return table.Keys.IsEmpty ? $"Table '{Database}.{table.Name}': {missing}"
            : $"Table '{Database}.{table.Name}': {missing}; missing, or without their last change: {string.Join(", ", table.Keys.Take(KeysShown))}{more}";
    }
}
