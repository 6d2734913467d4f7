using System.Collections.Immutable;
using Harper.Core.Schema;

namespace Harper.Core.BulkLoad;

/// <summary>How every column of a CSV file is read, and what the caller of the load should know about it.</summary>
public sealed record CsvReading(CsvColumns Columns, ImmutableArray<CellRules> Rules)
{
    public char Separator { get; init; } = ',';

    /// <summary>The column of the table's key; -1: none.</summary>
    public int KeyIndex { get; init; } = -1;

    /// <summary>Records without a key get a generated one.</summary>
    public bool GenerateKeys { get; init; }

    /// <inheritdoc cref="LoadOptions.SkipEmpty"/>
    internal bool SkipsEmpty { get; init; }

    public ImmutableArray<string> Notes { get; init; } = [];

    /// <summary>Whether the look at the whole file gave some cells other values than <see cref="First"/> would.</summary>
    public bool IsSpecial { get; init; }

    public bool HasDecimalCommas => Rules.Any(rules => rules.HasDecimalCommas);

    /// <summary>How the columns are read while only the header is known.</summary>
    public static CsvReading First(CsvColumns columns, TableDefinition table, CsvLayout layout, LoadOptions options) =>
        new(columns, [.. columns.All.Select(column => new CellRules
        {
            Type = column.Type, IsTold = column.IsTold, Nulls = options.Nulls, IsGuarded = layout.IsGuarded, IsOfSheet = options.IsOfSheet,
            StoredKeys = column.Name == table.PrimaryKey && !column.IsTold && (options.QuotedIsText != true || options.IsOfSheet)
                ? options.StoredKeys : null,
        })])
        {
            Separator = layout.Separator,
            GenerateKeys = options.GenerateKeys,
            SkipsEmpty = options.SkipEmpty,
            KeyIndex = columns.All.ToList().FindIndex(column => column.Name == table.PrimaryKey),
        };
}
