using Harper.Core.Sql.Postgres;

namespace Harper.Core.Schema;

internal sealed class IntervalDescriptor() : TypeDescriptor(TypeFamily.Interval, new(1186, 1187, "interval", null, 16, 'T', PgForm.Interval))
{
    public override string OpenApiFormat => "duration";

    public override bool IsRanked(ColumnType type) => true;

    public override bool HasOneForm(ColumnType type) => false;

    public override string Wanted(ColumnType type) => "a length of time such as P1DT2H30M";

    public override string? RankOf(ColumnType type, string text) => IntervalText.Parse(text) is { } span ? new DecimalText(span.Length, 0).Rank : null;

    public override string? Normalize(ColumnType type, string text)
    {
        if (IntervalText.Parse(text) is not { } span) return null;
        if (type.Size is { } digits) span = span with { Micros = TimeText.Rounded(span.Micros, digits, Family) };
        return span.ToString();
    }
}
