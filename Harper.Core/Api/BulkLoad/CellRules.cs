using System.Collections.Frozen;

namespace Harper.Core.BulkLoad;

/// <summary>The type that the cells of a column show. <see cref="Any"/>: each cell becomes what it looks like.</summary>
internal enum ColumnKind : byte { Any, String, Float, Boolean, Json }

/// <summary>How the cells of one column are read. The default rules hold for a cell whose column is otherwise unknown.</summary>
public readonly record struct CellRules
{
    /// <summary>The attribute's declared type; null or <c>Any</c>: each cell becomes what it looks like.</summary>
    public string? Type { get; init; }

    /// <summary>The column holds numbers only, so a cell that spells a number in another way than JSON is a number too.</summary>
    public bool IsNumeric { get; init; }

    /// <summary>The comma is the decimal mark, and points separate thousands.</summary>
    public bool HasDecimalCommas { get; init; }

    /// <summary>The mark that is not the decimal mark certainly separates thousands: <c>1,234</c> is 1234.</summary>
    public bool HasThousands { get; init; }

    /// <summary>It is unknown what points mean, so even <c>1.234</c> may be 1234.</summary>
    public bool DoubtsPoints { get; init; }

    public DateOrder Dates { get; init; }

    /// <summary>A cell in quotes is text, and an empty cell without quotes is null.</summary>
    public bool QuotedIsText { get; init; }

    /// <summary>The type of a column whose attribute has none.</summary>
    internal ColumnKind Kind { get; init; }

    /// <inheritdoc cref="CsvColumn.IsTold"/>
    internal bool IsTold { get; init; }

    /// <summary>The order of dates with points, in which the day is first unless something says otherwise.</summary>
    internal DateOrder PointDates { get; init; }

    /// <summary>Only for the key's column.</summary>
    internal StoredKeys? StoredKeys { get; init; }

    /// <summary>The words that mean null; null: the usual ones.</summary>
    internal FrozenSet<string>? Nulls { get; init; }

    /// <summary>Texts have a <see cref="FormulaGuard"/>, which is removed.</summary>
    internal bool IsGuarded { get; init; }

    /// <summary>The cells come from a workbook, where <c>="007"</c> in a text is no formula.</summary>
    internal bool IsOfSheet { get; init; }

    public char DecimalMark => HasDecimalCommas ? ',' : '.';

    internal DateOrder OrderOf(string date) => SpelledDate.HasPoints(date) ? PointDates : Dates;

    /// <summary>Whether a number with such marks can be read in one way only.</summary>
    public bool IsClear(NumberMarks marks) => (marks & ~NumberMarks.Odd) switch
    {
        NumberMarks.Whole => true,
        NumberMarks.Point => !HasDecimalCommas,
        NumberMarks.Comma => HasDecimalCommas,
        NumberMarks.PointOrThousands => HasDecimalCommas ? HasThousands : !DoubtsPoints,
        NumberMarks.CommaOrThousands => HasDecimalCommas || HasThousands,
        NumberMarks.Groups => HasThousands,
        _ => false,
    };
}
