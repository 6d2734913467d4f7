using System.Collections.Frozen;
using Harper.Core.Schema;

namespace Harper.Core.BulkLoad;

/// <summary>Collects what the cells of one column show: the one type that fits them, and how numbers and dates are written.</summary>
internal sealed class ColumnEvidence(CsvColumn column, LoadOptions options)
{
    /// <summary>The words that databases write for null in columns of any type.</summary>
    public static readonly string[] NullWords = ["NULL", "null"];

    private readonly Dictionary<NumberMarks, CellTally> _marks = [];
    private CellTally _numbers, _flags, _containers, _broken, _texts, _missing, _nulls, _spaced, _colliding, _amounts, _changed, _namedNulls;
    private readonly HashSet<(bool HasPoints, DateOrder Order)> _dates = [];
    private bool _groupsByPoint, _groupsByComma, _hasOtherThanDates, _hasOtherThanIntegers;

    public CsvColumn Column { get; } = column;

    /// <summary>Null: the column is not the key.</summary>
    public KeySpellings? Keys { get; init; }

    /// <summary>
    /// Whether all values are numbers, however they are written. Groups such as 1.234.567 alone do not prove it, since they may be addresses.
    /// </summary>
    public bool IsNumeric => Values == _numbers.Count && (_numbers.Count > CountOf(NumberMarks.Groups) || GroupsAreNumbers);

    public bool HasPoints => CountOf(NumberMarks.Point) > 0;

    public bool HasCommas => CountOf(NumberMarks.Comma) > 0;

    /// <summary>Whether a number is written in another way than in JSON, or a date begins with its day or month.</summary>
    public bool IsOdd { get; private set; }

    /// <summary>Whether every cell is a text by itself too.</summary>
    public bool HasOnlyTexts => Values == _texts.Count && _missing.Count == 0 && _nulls.Count == 0;

    /// <summary>Whether a cell has a word such as <c>n/a</c>, which is a text unless its column shows that a value is missing.</summary>
    public bool HasMissing { get; private set; }

    /// <summary>Some values are like 1,500,107. Four groups with points are taken for an IP address.</summary>
    private bool HasGroups => _groupsByComma != _groupsByPoint && _marks[NumberMarks.Groups].Cell.AsSpan().Count('.') != 3;

    private bool HasOnlyGroups => HasGroups && Values == CountOf(NumberMarks.Groups);

    /// <summary>An earlier file gave the column a numeric type, so 1,500,107 is not a code.</summary>
    private bool GroupsAreNumbers => HasGroups && Values == _numbers.Count
        && Column is { Type: null, Unchecked: UncheckedType.Int or UncheckedType.Long or UncheckedType.Float or UncheckedType.BigInt };

    private long Values => _numbers.Count + _flags.Count + _containers.Count + _broken.Count + _texts.Count;

    /// <summary>The cells that a sheet marks as texts. They need no type, but tell whether a word such as <c>None</c> stands among texts.</summary>
    public long SheetTexts { get; set; }

    public long Nulls => _nulls.Count;

    public bool WantsDates => Column.Type == "Date" || Column is { Type: null, Unchecked: UncheckedType.Date };

    /// <summary>Counts a cell that loses something by an option or by its declared type, whether it stands in quotes or not.</summary>
    public void NoteChange(string cell, in CsvRow row)
    {
        if (cell.Length == 0 || Column.Name is null) return;
        if (options.Nulls?.Contains(cell) == true) _namedNulls.Add(cell, row);
        else if (Column.Type is { } type && ToldTypes.Changes(cell, type, Column.IsTold)) _changed.Add(cell, row);
    }

    public void Add(string cell, in CsvRow row)
    {
        if (cell.Length == 0 || Column.Name is null || options.Nulls?.Contains(cell) == true) return;
        if (WantsDates)
        {
            var (hasPoints, order) = (SpelledDate.HasPoints(cell), SpelledDate.OrderOf(cell));
            if (order != DateOrder.Unknown) _dates.Add((hasPoints, order));
            IsOdd |= hasPoints || order != DateOrder.Unknown;
            if (Column.Type is not null) return;
            _hasOtherThanDates |= !SpelledDate.IsDate(cell) && !CellCoercion.IsNull(cell) && !string.IsNullOrWhiteSpace(cell);
        }
        if (Column.Type is not (null or "Any") && !TypedValue.IsNumber(Column.Type)) return;
        if (Column.Unchecked == UncheckedType.BigInt) _hasOtherThanIntegers |= !CellCoercion.IsJsonNumber(cell) || cell.AsSpan().ContainsAny(".eE");
        var marks = char.IsLetter(cell[0]) ? NumberMarks.None : CellCoercion.MarksOf(cell, isDeclared: Column.Type is not (null or "Any"));
        if (marks == NumberMarks.None) AddOther(cell, row);
        else AddNumber(cell, marks, row);
    }

    /// <param name="fileHasCommas">Whether the file's columns of numbers have decimal commas; null: they have neither mark, or both.</param>
    /// <param name="first">The rules that hold before any cell is known.</param>
    public CellRules Rules(CellRules first, CsvLayout layout, bool? fileHasCommas)
    {
        var seen = _dates.Where(date => !date.HasPoints).ToList() is [var only] ? only.Order : DateOrder.Unknown;
        var pointsHaveMonthFirst = options.Dates != DateOrder.DayFirst && !_dates.Contains((true, DateOrder.DayFirst))
            && (options.Dates == DateOrder.MonthFirst || _dates.Contains((true, DateOrder.MonthFirst)));
        var rules = first with
        {
            IsNumeric = IsNumeric,
            Dates = options.Dates != DateOrder.Unknown ? options.Dates : seen,
            PointDates = pointsHaveMonthFirst ? DateOrder.MonthFirst : DateOrder.DayFirst,
        };
        if (options.Decimal is { } told) return rules with { HasDecimalCommas = told == ',', HasThousands = true };
        // If commas separate the columns, a comma within quotes may also separate the parts of a list, unless the column is known to hold numbers.
        var isDeclared = TypedValue.IsNumber(Column.Type) || GroupsAreNumbers;
        var (points, commas) = (HasPoints || (isDeclared && _groupsByComma), HasCommas || (isDeclared && _groupsByPoint));
        if (points && commas) return rules;
        if (points) return rules with { HasThousands = true };
        if (commas) return layout.Separator != ',' || isDeclared ? rules with { HasDecimalCommas = true, HasThousands = true } : rules;
        if (layout.Separator == ',') return rules;
        if (fileHasCommas is { } others) return rules with { HasDecimalCommas = others, HasThousands = true };
        return rules with { DoubtsPoints = layout.Separator == ';' };
    }

    /// <summary>
    /// Reads a column by the type that earlier files have given it, so that 10115 is a text beside 01067. Null: the cells decide, and the table follows them.
    /// </summary>
    /// <param name="textNulls">The words that are null in a column of texts.</param>
    public CellRules? AsInTable(CellRules rules, FrozenSet<string> textNulls)
    {
        var asTexts = rules with { Kind = ColumnKind.String, Nulls = textNulls };
        return (Column.Type is null ? Column.Unchecked : UncheckedType.None) switch
        {
            UncheckedType.None => null,
            UncheckedType.String => asTexts,
            UncheckedType.Date => _hasOtherThanDates ? asTexts : rules with { Type = "Date", IsTold = true },
            UncheckedType.Boolean => SheetTexts == 0 && _flags.Count == Values ? rules with { Kind = ColumnKind.Boolean } : asTexts,

            // Integers beyond 2^53 were counted as strings.
            UncheckedType.BigInt when SheetTexts == 0 && _texts.Count > 0 && !_hasOtherThanIntegers => rules with { Type = "BigInt", IsTold = true },
            _ when SheetTexts > 0 || _numbers.Count < Values => asTexts,

            // Among the table's numbers, a word such as n/a is a missing one even if the file has no number.
            _ => Values == 0 ? rules with { Kind = ColumnKind.Float } : null,
        };
    }

    /// <summary>Gives a column without a declared type the one that fits all its values. Text fits every value, and loses nothing.</summary>
    /// <param name="textNulls">The words that are null in a column of texts.</param>
    /// <param name="cells">Reads the column again.</param>
    public CellRules Typed(CellRules rules, FrozenSet<string> textNulls, IEnumerable<(string, CsvRow)> cells)
    {
        if (Column.Type is not (null or "Any") || Column.IsTold) return rules;
        if (SheetTexts > Values) return rules with { Nulls = textNulls };
        if (Values == 0 && !HasMissing) return rules;
        if (IsNumeric && rules.StoredKeys?.AreTexts == true) return rules with { Kind = ColumnKind.String, Nulls = textNulls };
        if (IsNumeric && Unclear(rules).Count == 0 && _colliding.Count == 0)
        {
            if (Keys?.Search(cells, rules.HasDecimalCommas ? ',' : '.') is not var (cell, row)) return rules with { Kind = ColumnKind.Float };
            _colliding.Add(cell, row);
        }
        // Beside a few booleans or lists, words such as None are more likely names than missing values.
        var isMostlyValues = Values > _missing.Count;
        if (isMostlyValues && _flags.Count == Values) return rules with { Kind = ColumnKind.Boolean };
        if (isMostlyValues && _containers.Count + _broken.Count == Values && _containers.Count >= _broken.Count) return rules with { Kind = ColumnKind.Json };
        return rules with { Kind = ColumnKind.String, Nulls = textNulls };
    }

    /// <summary>Notes for the caller: the cells that do not fit the others of their column, and values that look like typing errors.</summary>
    public IEnumerable<string> Notes(CellRules rules)
    {
        var name = Column.Name;
        var keep = $"say 'types': {{\"{name}\": \"String\"}} to keep every cell as it is";
        if (_changed.Count > 0)
            yield return $"As {Column.Type}, {_changed.Counted("value")} of column '{name}' lost {ToldTypes.LossOf(Column.Type!)}, {_changed.First}"
                + (Column.IsTold ? $": {keep}" : "");
        if (_namedNulls.Count > 0)
            yield return $"The words that 'nulls' names were loaded as null in column '{name}' ({_namedNulls.Count}), {_namedNulls.First}";
        if (rules.Type == "Date") yield break;
        // Where the table has texts already, nothing in the file is the cause.
        foreach (var cause in Column is { Type: null, Unchecked: UncheckedType.String } ? [] : WhyText(rules)) yield return cause;
        if (IsNumeric && rules.HasThousands && rules.Kind != ColumnKind.String && !HasPoints && !HasCommas
            && _marks.GetValueOrDefault(rules.HasDecimalCommas ? NumberMarks.PointOrThousands : NumberMarks.CommaOrThousands) is { Count: > 0 } grouped)
            yield return $"Numbers of column '{name}' were read with separated thousands, "
                + $"{(options.Decimal is null ? "by the marks of other numbers" : $"because the decimal mark is '{options.Decimal}'")}, {grouped.First}";
        if (_missing.Count > 0 && (rules.Kind is ColumnKind.Float or ColumnKind.Boolean or ColumnKind.Json || IsOnlyMissing(rules)))
            yield return $"Words for a missing value in column '{name}' ({_missing.Count}) were loaded as null, {_missing.First}: {keep}";
        if (rules.Kind == ColumnKind.Json && _broken.Count > 0)
            yield return $"Column '{name}' holds JSON, but for {_broken.Counted("value")} that stayed text, {_broken.First}";
        if (rules.Kind == ColumnKind.String && _nulls.Count > 0)
        {
            yield return rules.Nulls!.Contains(_nulls.Cell)
                ? $"Words for null in column '{name}' ({_nulls.Count}) were loaded as null, {_nulls.First}: {keep}"
                : $"'{_nulls.Cell}' in line {_nulls.Line} of column '{name}' stayed text: say 'nulls': [\"{_nulls.Cell}\"] if it means null";
        }
        if (_spaced.Count > 0) yield return $"{_spaced.Counted("value")} of column '{name}' begin or end with a space, {_spaced.First}";
    }

    private IEnumerable<string> WhyText(CellRules rules)
    {
        var name = Column.Name;
        if (IsNumeric && Column.Type is null or "Any" && Unclear(rules) is { Count: > 0 } unclear)
        {
            var what = rules.Kind == ColumnKind.String ? "All values" : unclear.Counted("value");
            yield return $"{what} of column '{name}' stayed text, the first in line {unclear.Line}: {DecimalAdvice(unclear.Cell)}";
        }
        else if (rules.Kind == ColumnKind.String && HasOnlyGroups)
        {
            yield return $"All values of column '{name}' stayed text, because they may be codes or numbers with separated thousands, {_numbers.First}: "
                + $"say 'types': {{\"{name}\": \"Long\"}} if they are numbers";
        }
        else if (rules.Kind == ColumnKind.String && IsNumeric && _colliding.Count > 0)
        {
            yield return $"The keys in column '{name}' stayed text, because as numbers some would equal others, {_colliding.First}";
        }
        else if (rules.Kind == ColumnKind.String && _amounts.Count > 0 && (_amounts.Count + _numbers.Count) * 2 > Values && _numbers.Count * 2 < Values)
        {
            yield return $"Column '{name}' was loaded as text, because it has {_amounts.Counted("number")} with a sign such as $ or %, {_amounts.First}";
        }
        else if (rules.Kind == ColumnKind.String && Misfits() is var (type, misfits) && misfits.Count > 0 && rules.StoredKeys?.AreTexts is null)
        {
            yield return $"Column '{name}' was loaded as text, because it has {misfits.Counted("value")} among its {type}s that cannot be one, {misfits.First}."
                + " 'types' chooses another type, and 'nulls' names words that mean null";
        }
    }

    /// <summary>Advises only a decimal mark with which every value of the column is a number.</summary>
    private string DecimalAdvice(string cell)
    {
        var fitsPoint = Unclear(new CellRules { HasThousands = true }).Count == 0;
        var fitsComma = Unclear(new CellRules { HasThousands = true, HasDecimalCommas = true }).Count == 0;
        if (fitsPoint && fitsComma) return CellCoercion.Unclear(cell);
        if (!fitsPoint && !fitsComma) return $"'{cell}'. No decimal mark fits all values: if they are numbers, write them in one format";
        var (point, comma) = SpelledNumber.Both(cell);
        var (number, mark) = fitsPoint ? (point, '.') : (comma, ',');
        return $"'{cell}' may be the number {number} or a text: say 'decimal': '{mark}' if it is a number";
    }

    private bool IsOnlyMissing(CellRules rules) => Values == 0 && rules is { Kind: ColumnKind.Any, Type: null or "Any", QuotedIsText: false };

    private void AddNumber(string cell, NumberMarks marks, in CsvRow row)
    {
        _numbers.Add(cell, row);
        if (Keys?.Collides(cell, marks) == true) _colliding.Add(cell, row);
        if (marks == NumberMarks.Whole) return;
        IsOdd |= (marks & NumberMarks.Odd) != 0;
        marks &= ~NumberMarks.Odd;
        if (marks == NumberMarks.Groups && cell.Contains(',', StringComparison.Ordinal)) _groupsByComma = true;
        else if (marks == NumberMarks.Groups) _groupsByPoint = true;
        var seen = _marks.GetValueOrDefault(marks);
        seen.Add(cell, row);
        _marks[marks] = seen;
    }

    private void AddOther(string cell, in CsvRow row)
    {
        if (string.IsNullOrWhiteSpace(cell)) return;
        if (options.Nulls is null && CellCoercion.IsMissing(cell))
        {
            if (NullWords.Contains(cell)) _nulls.Add(cell, row);
            else if (cell != @"\N") _missing.Add(cell, row);
            HasMissing |= !CellCoercion.IsNull(cell);
        }
        else if (CellCoercion.IsFlag(cell)) _flags.Add(cell, row);
        else if (CellCoercion.IsContainer(cell)) _containers.Add(cell, row);
        else if (cell[0] is '{' or '[') _broken.Add(cell, row);
        else
        {
            _texts.Add(cell, row);
            if (SpelledNumber.IsAmount(cell)) _amounts.Add(cell, row);
            if (char.IsWhiteSpace(cell[0]) || char.IsWhiteSpace(cell[^1])) _spaced.Add(cell, row);
        }
    }

    /// <summary>The numbers that the rules cannot read in one way only.</summary>
    private CellTally Unclear(CellRules rules) => CellTally.Sum(_marks
        .Where(seen => !rules.IsClear(seen.Key) || (seen.Key == NumberMarks.Groups && (rules.HasDecimalCommas ? _groupsByComma : _groupsByPoint)))
        .Select(seen => seen.Value));

    /// <summary>The type that at least half of the values have, and the values that do not have it.</summary>
    private (string Type, CellTally Cells) Misfits()
    {
        if (_numbers.Count * 2 >= Values) return ("number", CellTally.Sum(_flags, _containers, _broken, _texts));
        if (_flags.Count * 2 >= Values) return ("boolean", CellTally.Sum(_numbers, _containers, _broken, _texts));
        return _containers.Count * 2 >= Values ? ("JSON value", CellTally.Sum(_numbers, _flags, _broken, _texts)) : ("text", default);
    }

    private long CountOf(NumberMarks marks) => _marks.GetValueOrDefault(marks).Count;
}
