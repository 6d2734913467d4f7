using Harper.Core.Schema;
using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Postgres;

/// <summary>
/// A declared column such as a timestamp is stored as a text, and converted as it is read. Where the stored values have the order or the equality of the type,
/// comparisons and sorts take them as they are, so that keys and indexes serve: <c>day &gt; date '2024-1-5'</c> becomes <c>day &gt; '2024-01-05'</c>.
/// </summary>
internal sealed class StoredTerms(PgLowering statement)
{
    /// <summary>The stored column, if it has the order of the value; null: it has not, or the value is more than a column.</summary>
    public static Typed? InOrder(Typed value) =>
        Of(value) is { Type.HasKeyOrder: true, Column: { IsComparable: true } or { Values.ComparesAsStored: false } } stored ? stored.Bare : null;

    /// <summary>The stored column that has one value for each of this one, so that it may be used wherever rows are grouped by this.</summary>
    public static IEnumerable<Expression> BehindGroup(Typed value) => Of(value) is { Type.HasOneForm: true } stored ? [stored.Bare.Value] : [];

    /// <summary>A sort key in which padding breaks no tie. The values of one stored column are all padded alike.</summary>
    public static Typed Unpadded(Typed value) => value.Origin is null ? value.EqualityKey() : value;

    /// <summary>The sides of a comparison as they are stored; null: that could give another answer.</summary>
    public Typed[]? Alike(Typed[] sides, PgType common, bool isEquality)
    {
        if (sides.Select(Of).FirstOrDefault(stored => stored is not null) is not { Type: var type, Column: var column } subject) return null;
        if (column.Values!.ComparesAsStored || !type.HasOneForm || type.Family == TypeFamily.Bytea || !(isEquality || type.HasKeyOrder)) return null;
        if (!IsHeldAlike(column.Type, common) || !subject.IsCanonical) return null;
        var stored = new Typed[sides.Length];
        foreach (var (place, side) in sides.Index())
        {
            if (Of(side) is { } other && other.Column.Type == column.Type && other.Type.HasOneForm && other.Type.Scale == type.Scale
                && other.IsCanonical && other.Type.PlainType == type.PlainType)
                stored[place] = other.Bare;
            else if (statement.Convert(side, common, CastPlace.Explicit).Value is not Literal { Value: var constant }) return null;
            else stored[place] = Typed.Of(side.At, constant is null || common == PgType.Text ? constant : column.Values.Spelled(constant), common);
        }

        return stored;
    }

    /// <summary>For an equality of a numeric with several stored forms, the range of an index in which 1.5 and 1.50 lie; null: it is another.</summary>
    public Typed? RangeOfEquals(Typed left, Typed right)
    {
        var (stored, other) = Of(left) is { } first ? (first, right) : (Of(right), left);
        if (stored is not { Type: { Family: TypeFamily.Numeric, IsRanked: true, IsArray: false } }) return null;
        if (stored.Type.HasOneForm && stored.IsCanonical) return null;
        if (statement.TryConvert(other, PgType.Numeric) is not { Value: Literal { Value: PgNumeric number } }) return null;
        return stored.Type.RangeOfEquals(number.ToString()) is var (least, most)
            ? Typed.Test(left.At, "BETWEEN", stored.Bare, Typed.Of(left.At, least, PgType.Text), Typed.Of(left.At, most, PgType.Text)) : null;
    }

    private static Stored? Of(Typed value) =>
        value is { Value: Call { Arguments: [Column bare] }, Origin: (var table, { Attribute.Column: { } type } column) } && value.Type == column.Type
            && FormerValues.TypeOf(table.Definition, column.Name) is null
            ? new Stored(new Typed(bare, value.Type), column, type, table.Definition.Declaration is not null || type.Family != TypeFamily.Numeric) : null;

    /// <summary>A padded text is stored as the text that it becomes. A real is not stored as the double that it becomes.</summary>
    private bool IsHeldAlike(PgType own, PgType common) => own == common || (own == PgType.Bpchar && common == PgType.Text)
        || (own.Form == PgForm.Time && PgCasts.IsBinaryCoercible(own, common, statement.Context.Zone));

    /// <param name="IsCanonical">False for a Decimal: an earlier version takes it for a String, and may have written "10" in place of "10.00".</param>
    private sealed record Stored(Typed Bare, PgColumn Column, ColumnType Type, bool IsCanonical);
}
