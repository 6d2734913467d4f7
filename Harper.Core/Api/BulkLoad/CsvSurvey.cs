using System.Collections.Frozen;
using System.Collections.Immutable;
using System.Globalization;
using Harper.Core.Operations;

namespace Harper.Core.BulkLoad;

/// <summary>
/// Looks at every cell of a file before the first record is loaded. A single cell such as <c>1,234</c> or <c>01/02/2024</c> can be read in two ways, and the
/// other cells of its column often tell which is right. They also tell whether <c>TRUE</c> is a town, and <c>10115</c> a postal code.
/// </summary>
public sealed class CsvSurvey
{
    private readonly CsvReading _first;
    private readonly CsvLayout _layout;
    private readonly LoadOptions _options;
    private readonly ColumnEvidence[] _evidence;
    private readonly ExportResemblance _resemblance;
    private bool _hasBareText, _hasBare, _hasBareValue, _hasFormattedKeys;
    private long _short;
    private int _firstShort;
    private CsvRow _last;

    /// <param name="first">How the columns are read while only the header is known.</param>
    public CsvSurvey(CsvReading first, CsvLayout layout, LoadOptions options)
    {
        (_first, _layout, _options) = (first, layout, options);
        _resemblance = new ExportResemblance(layout, first.Rules.Length);
        _evidence = [.. first.Columns.All.Select((column, i) => new ColumnEvidence(column, options) { Keys = i == first.KeyIndex ? new() : null })];
    }

    public void Add(in CsvRow row)
    {
        if (!_hasBareValue) _resemblance.Add(row);
        // The second row of a header is refused, so its names say nothing about the types.
        if (row.IsBlank || (_first.Columns.SecondLine is > 0 and var second && row.Line == second)) return;
        // The last row waits, because a row of totals says nothing about the types of the columns.
        if (_last.Cells is not null) Weigh(_last);
        if (row.Cells.Length < _evidence.Length && _short++ == 0) _firstShort = row.Line;
        if (row.Quoted is { } quoted && !_hasBareText) LookAtQuotes(row.Cells, quoted);
        if (!_hasFormattedKeys && _first.KeyIndex is >= 0 and var key && key < row.Cells.Length)
            _hasFormattedKeys = StoredKeys.NumbersOf(row.Cells[key]).Any();
        _last = row;
    }

    public CsvReading Conclude() => Conclude([]);

    /// <param name="again">Reads the rows again, each time that it is enumerated.</param>
    internal CsvReading Conclude(IEnumerable<CsvRow> again)
    {
        var total = _last.Cells is { } cells && Array.Find(cells, cell => cell.Length > 0) is { } first && IsTotal(first) ? first : null;
        if (total is null && _last.Cells is not null) Weigh(_last);
        // Some programs quote only texts, as this node's own exports do. In their files each cell shows its own type.
        var showsTypes = _options.QuotedIsText != false && _layout.WithQuotes && _hasBare && !_hasBareText;
        var quotedIsText = _options.QuotedIsText ?? showsTypes;
        // Others quote every value but null, so empty cells alone do not show that quoted numbers are texts.
        var quotesAllValues = _layout.WithQuotes && !_hasBareValue && _options.QuotedIsText is null;
        var numeric = _evidence.Where(column => column.IsNumeric).ToList();
        var (points, commas) = (numeric.Any(column => column.HasPoints), numeric.Any(column => column.HasCommas));
        bool? fileHasCommas = points == commas ? null : commas;
        var textNulls = _options.Nulls ?? NullsOfTexts();
        List<string> keptAsText = [];
        ImmutableArray<CellRules> rules = [.. _evidence.Select((column, i) =>
        {
            var spelled = column.Rules(_first.Rules[i] with { QuotedIsText = quotedIsText }, _layout, fileHasCommas);
            var values = again.Where(row => Counts(row, i)).Select(row => (row.Cells[i], row));
            if (!showsTypes) return Inferred(spelled);
            var asText = column.AsInTable(spelled, textNulls) ?? spelled;
            if (!quotesAllValues || Inferred(spelled with { QuotedIsText = false }) is not { Kind: ColumnKind.Float or ColumnKind.Boolean } typed)
                return asText;
            if (_resemblance.AllowsConversion(i)) return typed;
            if (_resemblance.HasValues(i)) keptAsText.Add(column.Column.Name!);
            return asText;

            CellRules Inferred(CellRules from) => column.AsInTable(from, textNulls) ?? column.Typed(from, textNulls, values);
        })];
        if (_hasFormattedKeys) RefuseDuplicateKeys(rules[_first.KeyIndex], again);
        var notes = ImmutableArray.CreateBuilder<string>();
        for (var i = 0; i < _evidence.Length; i++) notes.AddRange(_evidence[i].Notes(rules[i]));
        if (keptAsText.Count > 0)
            notes.Add($"The quoted values of {CsvColumns.Listed([.. keptAsText])} stayed text, because the file may be an export of strings: "
                + "say 'quotes': 'any' if they are numbers or booleans");
        if (quotesAllValues && rules.Any(rule => rule is { Kind: ColumnKind.Float or ColumnKind.Boolean, QuotedIsText: false }))
            notes.Add("Every value stands in quotes, and those that look like numbers were read as numbers: say 'quotes': 'text' to keep them as they are");
        if (_options is { IsOfSheet: true, QuotedIsText: false })
            notes.Add("Texts that look like numbers, such as 1.10 or (12), were read as numbers where their column has no other values: 'quotes' chooses that");
        if (_short > 0) notes.Add($"{(_short == 1 ? "1 row has" : $"{_short} rows have")} fewer values than the header names columns, the first in line {_firstShort}");
        if (total is not null) notes.Add($"The last row, in line {_last.Line}, was loaded as a record like the others, although it begins with '{total}'");
        var changesKeys = _first.KeyIndex >= 0 && rules[_first.KeyIndex].Kind switch
        {
            ColumnKind.Any => false,
            ColumnKind.String => !_evidence[_first.KeyIndex].HasOnlyTexts,
            _ => _evidence[_first.KeyIndex].HasMissing,
        };
        return _first with
        {
            Rules = rules,
            Notes = notes.DrainToImmutable(),
            IsSpecial = quotedIsText || changesKeys || _evidence.Any(column => column.IsOdd)
                || rules.Where((rule, i) => rule.Type != _first.Rules[i].Type).Any()
                || rules.Any(rule => rule.HasDecimalCommas || rule.DoubtsPoints || rule.Dates != DateOrder.Unknown),
        };
    }

    /// <summary>Only the caller knows whether the file's 007 is the table's 7. A guess would either duplicate that record or overwrite it.</summary>
    private void RefuseDuplicateKeys(CellRules rules, IEnumerable<CsvRow> rows)
    {
        var (key, areStrings) = (_first.KeyIndex, rules.Kind == ColumnKind.String);
        if (!areStrings && !rules.QuotedIsText) return;
        var strings = rows.Where(row => key < row.Cells.Length && (areStrings || row.Quoted?[key] == true)).Select(row => (row.Cells[key], row));
        if (rules.StoredKeys?.FindDuplicate(strings) is not var (cell, line, number)) return;

        var asNumbers = TypeOption(double.IsInteger(number) ? "Long" : "Float");
        var asStrings = rules.QuotedIsText && !rules.IsOfSheet ? "'quotes': 'text'" : TypeOption("String");
        throw OperationError.Bad($"Nothing was loaded, because the key '{CsvBatches.Short(cell)}' in line {line} would be stored as a string "
            + $"beside the table's numeric key {number.ToString(CultureInfo.InvariantCulture)}: say {asNumbers} if they are the same record. "
            + $"With {asStrings} the keys are loaded as strings, which match no numeric key");

        string TypeOption(string type) => $"'types': {{\"{_evidence[key].Column.Name}\": \"{type}\"}}";
    }

    private void Weigh(in CsvRow row)
    {
        for (var i = 0; i < _evidence.Length; i++)
        {
            if (i < row.Cells.Length) _evidence[i].NoteChange(row.Cells[i], row);
            if (Counts(row, i)) _evidence[i].Add(row.Cells[i], row);
            else if (_options.IsOfSheet && i < row.Cells.Length) _evidence[i].SheetTexts++;
        }
    }

    private bool Counts(in CsvRow row, int column) =>
        column < row.Cells.Length && (_options.QuotedIsText != true || row.Quoted?[column] != true || _evidence[column].WantsDates);

    /// <summary>A program that writes a word for null does so throughout its file, whereas a single NULL may be a name.</summary>
    private FrozenSet<string> NullsOfTexts() =>
        (_evidence.Sum(column => column.Nulls) > 1 ? ColumnEvidence.NullWords : []).Append(@"\N").ToFrozenSet();

    private void LookAtQuotes(string[] cells, bool[] quoted)
    {
        for (var i = 0; i < cells.Length; i++)
        {
            if (quoted[i]) continue;
            _hasBare = true;
            _hasBareValue |= cells[i] is not "";
            _hasBareText |= cells[i] is not ("" or "true" or "false") && SpelledNumber.Read(cells[i]) == NumberMarks.None && !CellCoercion.IsJsonNumber(cells[i]);
        }
    }

    private static bool IsTotal(string cell) =>
        cell.Trim().TrimEnd(':').ToUpperInvariant() is "TOTAL" or "TOTALS" or "GRAND TOTAL" or "SUM" or "SUMME" or "GESAMT" or "SUBTOTAL"
        || cell.StartsWith("Total:", StringComparison.OrdinalIgnoreCase);
}
