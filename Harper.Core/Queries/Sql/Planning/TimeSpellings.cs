using Harper.Core.Sql.Functions;
using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Planning;

/// <summary>Rewrites the ways in which PostgreSQL, MySQL and SQLite calculate with times.</summary>
internal static class TimeSpellings
{
    /// <summary>The name of a minus whose result is used as a length of time. The binder replaces it.</summary>
    public const string Apart = "(apart)";

    public static Call Own(Call call, SqlText text)
    {
        var at = call.At;
        return (call.Name, call.Arguments) switch
        {
            ("DATE_ADD" or "ADDDATE", [var time, Call { Name: Intervals.Name } span]) => Intervals.Apply("+", time, span)!,
            ("DATE_SUB" or "SUBDATE", [var time, Call { Name: Intervals.Name } span]) => Intervals.Apply("-", time, span)!,
            ("DATEADD" or "TIMESTAMPADD", [var unit, var count, var time]) => Of("CAST", Of("DATE_ADD", time, count, Unit(unit)), Type("TIMESTAMP")),
            ("DATEDIFF", [var later, var earlier]) => Crossed(new Literal(at, "day"), earlier, later),
            ("DATEDIFF", [var unit, var earlier, var later]) => Crossed(Unit(unit), earlier, later),
            ("TIMESTAMPDIFF", [var unit, var earlier, var later]) => Of("TRUNC", Of("DATE_DIFF", later, earlier, Unit(unit))),
            ("DATE_PART", [Literal { Value: string unit }, var time]) when DateFunctions.IsPart(unit.ToUpperInvariant()) =>
                Own(Of(unit.ToUpperInvariant(), time), text),
            ("DATEADD" or "TIMESTAMPADD" or "DATEDIFF" or "TIMESTAMPDIFF" or "DATE_PART", _) =>
                throw text.Invalid(at, $"{call.Name} takes a unit such as 'day' first, and then its {(call.Name == "DATE_PART" ? "time" : "two values")}"),
            ("CURDATE", _) => call with { Name = "CURRENT_DATE" },
            ("DATE", [Literal { Value: "now" }] or [_, _, ..]) => Of("CAST", call with { Name = "DATETIME" }, Type("DATE")),
            // Counts whole years by reading a length as a time, as programs in JavaScript do.
            ("-", [Call { Name: "YEAR", Arguments: [var length] } year, Literal { Value: 1970d } first]) =>
                Of("-", year with { Arguments = [Of("CAST", length, Type("TIMESTAMP"))] }, first),
            ("DATE_TRUNC", [Literal { Value: string unit } word, var time]) when DateFunctions.SpanOf(unit) is not null =>
                call with { Arguments = [QuotedWords.AsText(word), time] },
            ("EPOCH", [var span]) => call with { Arguments = [OfTimes(span)] },
            (_, var values) when call.IsComparison && Array.Exists(values, value => value is Call { Name: Intervals.Name }) =>
                call with { Arguments = Array.ConvertAll(values, OfTimes) },
            _ => call,
        };

        Call Of(string name, params Expression[] arguments) => new(at, name, arguments);

        Literal Type(string name) => new(at, new object?[] { name });

        // How many beginnings of a unit lie between two times.
        Call Crossed(Expression unit, Expression earlier, Expression later) =>
            Of("DATE_DIFF", Of("DATE_TRUNC", unit, later), Of("DATE_TRUNC", unit, earlier), unit);
    }

    private static Expression Unit(Expression word) => word is Column { Table: [], Name: var name } ? new Literal(word.At, name) : QuotedWords.AsText(word);

    private static Expression OfTimes(Expression span) => span is Call { Name: "-" } difference ? difference with { Name = Apart } : span;
}
