using System.Collections.Immutable;
using Harper.Core.Operations;
using Harper.Core.Schema;

namespace Harper.Core.BulkLoad;

/// <summary>One column of a CSV file.</summary>
/// <param name="Name">The column's attribute; null: the header does not name the column, or the caller leaves it out.</param>
/// <param name="Type">The attribute's declared type.</param>
/// <param name="IsLeftOut">The caller leaves the column out, so its values do not matter.</param>
public readonly record struct CsvColumn(string? Name, string? Type, bool IsLeftOut = false)
{
    /// <summary>The column's name in the file.</summary>
    internal string? Written { get; init; }

    /// <summary>The caller named the type, so the load checks the cells itself.</summary>
    internal bool IsTold { get; init; }

    /// <summary>The type that earlier files have given the attribute.</summary>
    internal UncheckedType Unchecked { get; init; }
}

/// <summary>The columns of a CSV file, read from its header. A name that is missing, repeated or not fit for an attribute is replaced.</summary>
public sealed class CsvColumns
{
    private const int MaxShown = 20;

    private CsvColumns(ImmutableArray<CsvColumn> all, ImmutableArray<string> notes) => (All, Notes) = (all, notes);

    public ImmutableArray<CsvColumn> All { get; }

    /// <summary>What the caller of the load should know about the columns.</summary>
    public ImmutableArray<string> Notes { get; }

    /// <inheritdoc cref="UnnamedColumns.SecondLine"/>
    internal int SecondLine { get; private init; }

    public IEnumerable<string> Names => All.Where(column => column.Name is not null).Select(column => column.Name!);

    /// <summary>Reads the columns from a header. Without a table only their names are known, which is enough to check the caller's rights.</summary>
    /// <exception cref="OperationError">400: the option <c>columns</c> does not fit the header, or breaks the name rule (R-SCH-09).</exception>
    public static CsvColumns Read(string[] header, TableDefinition? table, LoadOptions options) => Read(header, table, options, UnnamedColumns.None);

    internal static CsvColumns Read(string[] header, TableDefinition? table, LoadOptions options, UnnamedColumns unnamed)
    {
        var (columns, notes) = (ImmutableArray.CreateBuilder<CsvColumn>(header.Length), ImmutableArray.CreateBuilder<string>());
        var written = Array.ConvertAll(header, Clean);
        var numbered = new List<int>();
        foreach (var index in options.Columns.ContainsKey("") ? [] : unnamed.Used)
        {
            for (written[index] = UnnamedColumns.NameOf(index); header.Contains(written[index]);) written[index] += "_";
            if (!options.Columns.ContainsKey(written[index])) numbered.Add(index);
        }
        if (numbered is [var first, ..])
            notes.Add((numbered.Count == 1
                ? $"Column {first + 1} has no name, and was loaded as '{written[first]}'"
                : $"{numbered.Count} columns have no name, and were loaded as {Listed(numbered.Select(index => written[index]))}")
                + $": say 'columns': {{\"{written[first]}\": \"a name\"}}, where null leaves it out");
        foreach (var unknown in options.Columns.Keys.Where(name => !written.Contains(name)))
            throw OperationError.Bad($"'columns' names '{unknown}', which is no column of the file. It has {Listed(written)}");
        var taken = new HashSet<string>(written.Where(name => !options.Columns.ContainsKey(name)), StringComparer.Ordinal);
        var seen = new HashSet<string>(StringComparer.Ordinal);
        var names = new ColumnNames();
        bool IsTaken(string name) => taken.Contains(name) || seen.Contains(name);
        var key = table is null ? null : KeyUnderAnotherName(written, table, options);
        if (key is not null) notes.Add($"Column '{key}' was loaded as the table's key '{table!.PrimaryKey}'");
        foreach (var cell in written)
        {
            if (options.Columns.TryGetValue(cell, out var name) && name is null)
            {
                columns.Add(new CsvColumn(null, null, IsLeftOut: true));
                continue;
            }
            if (name is { Length: > 0 } && AttributeNames.Problem(name) is { } problem)
                throw OperationError.Bad($"'columns' says '{CsvBatches.Short(name)}' for column '{CsvBatches.Short(cell)}': {problem}");
            name ??= cell == key ? table!.PrimaryKey : cell.Length == 0 || ColumnNames.IsFit(cell) ? cell : names.Rename(cell, IsTaken);
            if (name.Length == 0)
            {
                columns.Add(default);
                continue;
            }
            if (!seen.Add(name))
            {
                var again = ColumnNames.Numbered(name, IsTaken);
                notes.Add($"Column {columns.Count + 1} is called '{name}' like one before it, and was loaded as '{again}'");
                name = again;
                seen.Add(name);
            }
            var attribute = table?.Find(name);
            if (table is not null && attribute is null && table.Attributes.FirstOrDefault(known => known.Name != table.PrimaryKey && Letters(known.Name) == Letters(name)) is { } like && !written.Contains(like.Name))
                notes.Add($"Column '{name}' is a new attribute, beside the table's '{like.Name}': if they are one, say 'columns': {{\"{cell}\": \"{like.Name}\"}}");
            columns.Add(new CsvColumn(name, attribute?.Type) { Written = cell, Unchecked = attribute?.Unchecked ?? UncheckedType.None });
        }
        return new CsvColumns(columns.DrainToImmutable(), [.. names.Notes, .. notes]) { SecondLine = numbered.Count > 0 ? unnamed.SecondLine : 0 };
    }

    /// <summary>The columns with the types that the caller named.</summary>
    /// <exception cref="OperationError">400: a name is no column, or a type contradicts the declared one.</exception>
    internal CsvColumns WithTypes(LoadOptions options)
    {
        if (options.Types.Count == 0) return this;
        foreach (var unknown in options.Types.Keys.Except(Names).Except(All.Select(column => column.Written)))
            throw OperationError.Bad($"'types' names '{unknown}', which is no column of the file. It has {Listed(Names)}");
        return new CsvColumns([.. All.Select(Typed)], Notes) { SecondLine = SecondLine };

        CsvColumn Typed(CsvColumn column)
        {
            if (column.Name is null || (options.Types.GetValueOrDefault(column.Name) ?? options.Types.GetValueOrDefault(column.Written!)) is not { } told) return column;
            if (column.Type is null or "Any") return column with { Type = told, IsTold = true };
            return ToldTypes.Suits(told, column.Type)
                ? column with { IsTold = true }
                : throw OperationError.Bad($"'types' says {told} for column '{column.Name}', but the table declares it as {column.Type}: leave it out of 'types'");
        }
    }

    /// <summary>Whether two names differ only in case, spaces and signs, such as <c>ID</c> and <c>id</c>.</summary>
    internal static bool AreAlike(string name, string key) => Letters(key) is { Length: > 0 } letters && Letters(name) == letters;

    /// <summary>The only column that spells the key in another way and is no other attribute; null: there is none, or the key needs none.</summary>
    private static string? KeyUnderAnotherName(string[] written, TableDefinition table, LoadOptions options)
    {
        if (options.GenerateKeys || Array.Exists(written, cell => options.Columns.GetValueOrDefault(cell, cell) == table.PrimaryKey)) return null;
        return Array.FindAll(written, cell => !options.Columns.ContainsKey(cell) && AreAlike(cell, table.PrimaryKey)) is [var one] && table.Find(one) is null ? one : null;
    }

    /// <summary>Refuses a file without a column for the table's key: each load of such a file would create new records for the same rows.</summary>
    /// <exception cref="OperationError">400: no column is the table's key.</exception>
    public void RequireKey(TableDefinition table, int line)
    {
        if (Names.Contains(table.PrimaryKey)) return;
        var nearest = Names.Select(name => (Name: name, Distance: Distance(name, table.PrimaryKey))).Where(one => one.Distance < 3).OrderBy(one => one.Distance).FirstOrDefault().Name;
        throw OperationError.Bad(
            $"No column of the file is '{table.PrimaryKey}', the key of table '{table.Name}', so nothing was loaded. Line {line} names {Listed(Names)}. "
            + (SecondLine == 0 ? "" : $"The header seems to have two rows, the second in line {SecondLine}: make them one. ")
            + (nearest is null ? "" : $"If '{nearest}' is the key, say so with 'columns': {{\"{nearest}\": \"{table.PrimaryKey}\"}}. ")
            + "For records with keys that are made up here, say 'generate_keys': true; loaded again they are new records");
    }

    /// <summary>The name without invisible characters around it: spaces, byte order marks from files that were joined, and spaces without width.</summary>
    internal static string Clean(string name) => name.Trim().Trim('\uFEFF', '\u200B').Trim();

    /// <summary>
    /// How much a name differs from the key. 0: the same letters; 1: the name begins or ends with the key; 2: one letter differs; 3: anything else.
    /// </summary>
    private static int Distance(string name, string key)
    {
        var (one, other) = (Letters(name), Letters(key));
        if (one == other) return 0;
        if (other.Length > 0 && (one.EndsWith(other, StringComparison.Ordinal) || one.StartsWith(other, StringComparison.Ordinal))) return 1;
        return other.Length > 3 && one.Length == other.Length && one.Zip(other).Count(pair => pair.First != pair.Second) == 1 ? 2 : 3;
    }

    private static string Letters(string name) => string.Concat(name.Where(char.IsLetterOrDigit)).ToUpperInvariant();

    internal static string Listed(IEnumerable<string> names)
    {
        var some = names.Take(MaxShown + 1).Select(name => $"'{(name.Length > 40 ? name[..40] + "..." : name)}'").ToList();
        return some.Count == 0 ? "none" : string.Join(", ", some.Take(MaxShown)) + (some.Count > MaxShown ? " and more" : "");
    }
}
