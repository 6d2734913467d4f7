using System.Globalization;
using Harper.Core.Schema;

namespace Harper.Core.BulkLoad;

/// <summary>What the first row of a CSV table is.</summary>
internal enum FirstRow { Header, Ambiguous, Record }

/// <summary>Tells a header from a record, by comparing each cell of the first row with the cells below it.</summary>
internal static class HeaderDetection
{
    private static readonly string[] UsualNames =
        ["name", "title", "code", "key", "value", "type", "description", "email", "city", "country", "category", "status", "text", "label", "word"];

    private enum CellKind { Missing, Word, Number, Date, Boolean, Identifier }

    /// <param name="rows">The first rows of the table.</param>
    public static FirstRow Judge(List<CsvRow> rows, TableDefinition? table, LoadOptions options)
    {
        var first = Array.ConvertAll(rows[0].Cells, CsvColumns.Clean);
        var key = table?.PrimaryKey ?? "id";
        if (CsvColumns.AreAlike(first[0], key) || Array.Exists(first, IsKnownName)) return FirstRow.Header;

        var columns = first.Select((cell, at) => new Column(at, cell, [.. rows.Skip(1).Select(row => row.Cells.ElementAtOrDefault(at)?.Trim() ?? "")]))
            .ToList();
        var (names, values) = (columns.Count(column => column.IsName), columns.FindAll(column => column.IsValue));
        var years = columns.FindAll(column => column.IsYear).ConvertAll(column => int.Parse(column.First, CultureInfo.InvariantCulture));

        // Beside a column that is named by a year, other years are names too, whatever the amounts below them.
        if (columns.Exists(column => column.IsYearLabel)) values.RemoveAll(column => column.IsYear);
        if (values.Count == 0)
        {
            var isHeader = names > 0 || IsSeries(years) || Array.Exists(first, cell => CsvColumns.AreAlike(cell, key) || IsUsualName(cell));
            return !isHeader && (years.Count > 0 || columns.TrueForAll(column => column.HasCaseOfOthers)) ? FirstRow.Ambiguous : FirstRow.Header;
        }

        if (names > 0) return names > values.Count ? FirstRow.Header : FirstRow.Ambiguous;
        return first[0].Length == 0 || IsUsualName(first[0]) || MayBeLabels(values) ? FirstRow.Ambiguous : FirstRow.Record;

        bool IsKnownName(string cell) => cell == key || table?.Find(cell) is not null || options.Columns.ContainsKey(cell) || options.Types.ContainsKey(cell);
    }

    private static bool IsUsualName(string cell) => UsualNames.Contains(cell, StringComparer.OrdinalIgnoreCase);

    /// <summary>Years that label columns are consecutive, or at least three at equal intervals. Others may be amounts.</summary>
    private static bool IsSeries(List<int> years)
    {
        var steps = years.Zip(years.Skip(1), (year, next) => next - year).Distinct().ToList();
        return steps is [1 or -1] || (steps is [not 0] && years.Count > 2);
    }

    /// <summary>A pivot table names adjacent columns by numbers: in their order, or by codes behind a column of row names.</summary>
    private static bool MayBeLabels(List<Column> values)
    {
        var areAdjacent = values[^1].Index - values[0].Index == values.Count - 1;
        if (values.Count < 2 || !areAdjacent || !values.TrueForAll(column => column.Kind == CellKind.Number)) return false;
        var numbers = values.ConvertAll(column =>
            double.TryParse(column.First.Replace(',', '.'), CultureInfo.InvariantCulture, out var number) ? number : double.NaN);
        if (numbers.Distinct().Count() < numbers.Count) return false;
        return numbers.SequenceEqual(numbers.Order()) || (values[0].Index > 0 && numbers.TrueForAll(double.IsInteger));
    }

    private static CellKind KindOf(string cell)
    {
        if (cell.Length == 0 || CellCoercion.IsMissing(cell)) return CellKind.Missing;
        if (cell.All(char.IsAsciiDigit) || SpelledNumber.Read(cell) != NumberMarks.None || SpelledNumber.IsAmount(cell)) return CellKind.Number;
        if (SpelledDate.IsDate(cell)) return CellKind.Date;
        if (CellCoercion.IsFlag(cell)) return CellKind.Boolean;
        var isEmail = cell.Split('@') is [[_, ..], var domain] && domain.Contains('.', StringComparison.Ordinal);
        return isEmail || Guid.TryParse(cell, out _) || cell.Contains("://", StringComparison.Ordinal) ? CellKind.Identifier : CellKind.Word;
    }

    private sealed record Column(int Index, string First, string[] Below)
    {
        /// <summary>The most frequent kind below the first row; <see cref="CellKind.Missing"/> if there are no values.</summary>
        private readonly CellKind _usual = Below.CountBy(KindOf).Where(kind => kind.Key != CellKind.Missing)
            .OrderByDescending(kind => kind.Value).FirstOrDefault().Key;

        public CellKind Kind { get; } = KindOf(First);

        public bool IsYear => LooksLikeYear(First);

        /// <summary>Some amounts look like years by chance, so the majority decides.</summary>
        public bool IsYearLabel => IsYear && Below.Count(LooksLikeYear) * 2 <= Below.Count(cell => KindOf(cell) != CellKind.Missing);

        public bool IsName => Kind != CellKind.Missing && _usual != CellKind.Missing && Kind != _usual;

        public bool IsValue => Kind > CellKind.Word && (Kind == _usual || Below.Length == 0) && !IsYearLabel;

        public bool HasCaseOfOthers => Kind == CellKind.Missing || Array.Exists(Below, cell => cell.Length > 0 && CaseOf(cell) == CaseOf(First));

        private static bool LooksLikeYear(string cell) => int.TryParse(cell, CultureInfo.InvariantCulture, out var year) && year is >= 1800 and <= 2100;

        private static (bool, bool) CaseOf(string cell) => (char.IsUpper(cell[0]), cell.Any(char.IsLower));
    }
}
