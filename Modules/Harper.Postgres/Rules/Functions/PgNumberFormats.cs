using System.Globalization;
using System.Text.RegularExpressions;
using Harper.Core.Sql.Syntax;
using static Harper.Core.Sql.Postgres.PgFunction;

namespace Harper.Core.Sql.Postgres;

/// <summary>Numbers as the common templates of <c>to_char</c> spell them.</summary>
internal static partial class PgNumberFormats
{
    public static IEnumerable<PgFunction> All =>
        ((string[])["numeric", "int4", "int8", "float4", "float8"]).Select(type => Strict("to_char", $"{type} text > text", Written));

    private static string Written(PgArguments a)
    {
        if (Template().Match(a.Text(1)) is not { Success: true, Groups: var parts })
            throw PgError.NotServed($"to_char of a number by \"{SqlText.Short(a.Text(1))}\"", "use FM, 9, 0, commas and a point");
        var (isPadded, before, after) = (!parts["fill"].Success, parts["whole"].Value, parts["fraction"].Value);
        var number = a.Types[0].Form == PgForm.Float ? OfFloat(a.Float(0), after.Length, a.Types[0])
            : (a[0] as PgNumeric ?? PgNumeric.Of(a.Whole(0))).Rounded(after.Length).ToString();
        var (digits, places) = (number.TrimStart('-').Split('.'), before.Count(char.IsDigit));
        var (whole, fraction) = digits[0].Length > places ? (new string('#', places), new string('#', after.Length))
            : (digits[0], digits.ElementAtOrDefault(1) ?? "");
        if (!isPadded) fraction = fraction.TrimEnd('0').PadRight(after.LastIndexOf('0') + 1, '0');
        if (whole == "0" && fraction.Length > 0) whole = "";
        whole = (number[0] == '-' ? "-" : "") + Grouped(whole.PadLeft(before.SkipWhile(sign => sign != '0').Count(char.IsDigit), '0'), before);
        return $"{parts["unit"]}{whole.PadLeft(isPadded ? before.Length + 1 : 0)}{(after.Length > 0 ? "." : "")}{fraction}{parts["end"]}";
    }

    private static string Grouped(string digits, string template)
    {
        for (var place = 1; place <= digits.Length; place++)
            if (!char.IsDigit(template[^place])) digits = digits.Insert(digits.Length - place + 1, ",");
        return digits;
    }

    /// <summary>A float is rounded by its exact value, a tie goes to the even digit, and a zero keeps its sign.</summary>
    private static string OfFloat(double number, int places, PgType type)
    {
        var exact = PgNumeric.Parse(Math.Abs(number).ToString("F120", CultureInfo.InvariantCulture)).Trimmed();
        if (places > 0 && exact.Rounded(0).ToString().Length + places > (type == PgType.Float4 ? 6 : 15))
            throw PgError.NotServed($"to_char with more digits than a {type} has", "cast it to numeric");
        var down = exact.Rounded(places, MidpointRounding.ToZero);
        return (double.IsNegative(number) ? "-" : "") + (exact.Scale == places + 1 && down.Digits.IsEven ? down : exact.Rounded(places));
    }

    [GeneratedRegex(@"^(?<fill>FM|fm)?(?<unit>[$€£]?)(?<whole>[90](?:[,G]?[90]){0,40})(?:[.D](?<fraction>[90]{1,40}))?(?<end> ?[%€])?\z")]
    private static partial Regex Template();
}
