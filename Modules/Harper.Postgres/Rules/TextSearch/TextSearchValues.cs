using Harper.Core.TextSearch;

namespace Harper.Core.Sql.Postgres;

/// <summary>Converts between the engine's values and parsed vectors and queries.</summary>
internal static class TextSearchValues
{
    /// <summary>The parsed form is not kept, since it is much larger than the text that a row is charged for.</summary>
    public static TsVector Vector(object? value) => TsVector.Parse(PgValue.Text(value!));

    /// <summary>A constant query is parsed once for all rows.</summary>
    public static TsQuery Query(object? value) =>
        value is PgRankedText held ? (TsQuery)(held.Parsed ??= TsQuery.Parse(held.ToString())) : TsQuery.Parse(PgValue.Text(value!));

    public static PgRankedText ValueOf(TsVector vector, PgArguments call) => Held(vector.ToString(), PgType.Tsvector, call);

    public static PgRankedText ValueOf(TsQuery query, PgArguments call) => Held(query.ToString(), PgType.Tsquery, call);

    private static PgRankedText Held(string text, PgType type, PgArguments call)
    {
        call.Run.Make(SqlValue.Size(text));
        return new PgRankedText(text, type.Column!);
    }
}
