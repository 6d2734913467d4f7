using Harper.Core.Sql.Functions;
using static Harper.Core.Sql.Postgres.PgFunction;

namespace Harper.Core.Sql.Postgres;

/// <summary>LIKE and ILIKE.</summary>
internal static class PgPatterns
{
    public static IEnumerable<PgFunction> All =>
    [
        .. Test("~~", a => IsLike(a, text => text), Intrinsic.Like, Intrinsic.NotLike),
        .. Test("~~*", a => IsLike(a, text => text.ToLowerInvariant()), Intrinsic.ILike),
    ];

    public static bool IsLike(PgArguments a, Func<string, string> fold) =>
        a.Run.Compiled("like" + a.Text(2, "\\"), fold(a.Text(1)), Like).IsMatch(fold(a.Text(0)), a.Run);

    public static IEnumerable<PgFunction> Test(string sign, Func<PgArguments, bool> holds, Intrinsic plain = default, Intrinsic negated = default) =>
    [
        Strict(sign, "text text text? > bool", a => SqlValue.Of(holds(a))) with { Intrinsic = plain },
        Strict("!" + sign, "text text text? > bool", a => SqlValue.Of(!holds(a))) with { Intrinsic = negated },
    ];

    private static LikePattern Like(string language, string pattern) => new(pattern, escape: language["like".Length..]);
}
