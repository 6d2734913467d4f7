using System.Collections.Frozen;
using System.Text.RegularExpressions;

namespace Harper.Core.Schema;

/// <summary>Finds the functions and casts in a table's expressions that a leader on a release before 0.4.0 could not compute.</summary>
internal static partial class NewerBuiltIns
{
    private static readonly FrozenSet<string> Functions = (
        "array_dims array_fill array_ndims array_positions asinh bit_length clock_timestamp convert_from convert_to cosh digest enum_first enum_last "
        + "enum_range factorial family gen_random_bytes get_byte hashtext hashtextextended hmac host isfinite json_object json_strip_nulls jsonb_object "
        + "jsonb_path_match jsonb_pretty justify_days justify_hours justify_interval make_timestamptz masklen min_scale overlaps overlay regexp_count "
        + "regexp_instr regexp_substr scale set_byte sha224 sinh tanh to_number trim_array uuid_generate_v1 uuid_generate_v1mc uuid_generate_v3 "
        + "uuid_generate_v5 uuid_nil uuidv4 uuidv7 current_setting txid_current").Split(' ').ToFrozenSet(StringComparer.OrdinalIgnoreCase);

    /// <inheritdoc cref="Declaration.ExtendedFeature"/>
    public static string? FeatureOf(TableDeclaration table) => table.Expressions.Select(expression => expression.Text)
        .Concat(table.Columns.Select(column => column.Default).OfType<string>()).Select(FeatureOf).FirstOrDefault(feature => feature is not null);

    public static string? FeatureOf(string expression)
    {
        var takesPath = false;
        foreach (Match part in Part().Matches(expression))
        {
            var called = part.Groups["call"].Value;
            if (Functions.Contains(called)) return $"the function {called}";
            if (part.Groups["syntax"].Success) return $"an expression with {part.Value}";
            takesPath |= part.Value == "@?" || called.StartsWith("jsonb_path", StringComparison.OrdinalIgnoreCase);
            if (takesPath && NewerPath().IsMatch(part.Value)) return "this JSON path";
        }

        return null;
    }

    /// <summary>Strings, quoted names and comments are matched as wholes, so that their contents do not count.</summary>
    [GeneratedRegex(
        """
        \be'(\\.|[^'\\])*' | '[^']*' | "[^"]*" | (?<tag>\$\w*\$).*?\k<tag> | --[^\n]* | /\*.*?\*/ | @\? | \b(?<call>\w+)\s*\(
        | (?<syntax>(::|\bas\s)\s*(bit|jsonpath|timetz|time\s+with)\b | \bcurrent_time\b | @@ | \barray\s*\[\s*\[
            | (?<![.$])\b(current_user|session_user|current_role|user)\b(?!\$))
        """,
        RegexOptions.IgnoreCase | RegexOptions.CultureInvariant | RegexOptions.IgnorePatternWhitespace | RegexOptions.Singleline)]
    private static partial Regex Part();

    [GeneratedRegex("""^'\s*(strict\s+\$|(lax\s+)?\$([^"]|"[^"]*")*([?(,]|\*\*|\sto\s))""")]
    private static partial Regex NewerPath();
}
