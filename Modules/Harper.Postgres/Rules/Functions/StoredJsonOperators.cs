using System.Globalization;
using System.Text.Json;
using Harper.Core.Schema;
using Harper.Core.Sql.Functions;
using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Postgres;

/// <summary>
/// Evaluates a chain of operators such as <c>doc -> 'a' ->> 'b'</c> on the stored objects and arrays of a jsonb column, without printing and parsing the
/// document. At any other value it prints only that part, and continues with the general functions.
/// </summary>
/// <param name="reader">Prints a stored value.</param>
/// <param name="steps">From the innermost operator to the outermost.</param>
internal sealed class StoredJsonOperators(SqlFunction reader, (StoredJsonOperators.Operator Kind, SqlFunction General)[] steps)
{
    private static readonly object Missing = new(), Unhandled = new();

    private static readonly Dictionary<FunctionSignature, Operator> Operators = new()
    {
        [Of("->", PgType.Text, PgType.Jsonb)] = Operator.Extract,
        [Of("->", PgType.Int4, PgType.Jsonb)] = Operator.Extract,
        [Of("#>", PgType.Text.Array, PgType.Jsonb)] = Operator.Extract,
        [Of("[]", PgType.Text, PgType.Jsonb)] = Operator.Extract,
        [Of("[]", PgType.Int4, PgType.Jsonb)] = Operator.Extract,
        [Of("->>", PgType.Text, PgType.Text)] = Operator.ExtractText,
        [Of("->>", PgType.Int4, PgType.Text)] = Operator.ExtractText,
        [Of("#>>", PgType.Text.Array, PgType.Text)] = Operator.ExtractText,
        [Of("?", PgType.Text, PgType.Bool)] = Operator.HasAny,
        [Of("?|", PgType.Text.Array, PgType.Bool)] = Operator.HasAny,
        [Of("?&", PgType.Text.Array, PgType.Bool)] = Operator.HasAll,
        [Of("@>", PgType.Jsonb, PgType.Bool)] = Operator.Contains,
    };

    /// <summary>The right side of <c>@></c> is usually a constant, and is then parsed once.</summary>
    private ParsedText? _lastPattern;

    internal enum Operator { Extract, ExtractText, HasAny, HasAll, Contains }

    public static bool Has(FunctionSignature signature) => Operators.ContainsKey(signature);

    /// <inheritdoc cref="SqlFunction.Specialize"/>
    public static Call? Specialize(Call outermost)
    {
        var chain = new Stack<Call>([outermost]);
        while (chain.Peek().Arguments[0] is Call { Function.Signature: { } inner } call && Has(inner)) chain.Push(call);
        if (chain.Peek().Arguments[0] is not Call { Intrinsic: Intrinsic.ReadColumn, Function: { } read, Arguments: [var column] }) return null;
        var operators = new StoredJsonOperators(read, [.. chain.Select(step => (Operators[step.Function!.Signature!], step.Function))]);
        return outermost with
        {
            Arguments = [column, .. chain.Select(step => step.Arguments[1])],
            Function = new SqlFunction(outermost.Name, 2, int.MaxValue, operators.Apply),
        };
    }

    private static FunctionSignature Of(string name, PgType right, PgType result) => new(name, [PgType.Jsonb, right], result);

    /// <summary>False for an object that stands for a value which is stored as its text: see <see cref="StoredJson"/>.</summary>
    private static bool IsPlain(SqlObject members) => members.Count != 1 || !members.ContainsKey(JsonbEquality.TextMember);

    private static object? Child(object? parent, object? key) => (parent, key) switch
    {
        (SqlObject members, string name) when IsPlain(members) => members.TryGetValue(name, out var member) ? member : Missing,
        (object?[] items, double index) when index >= -items.Length && index < items.Length => items[(int)(index < 0 ? index + items.Length : index)],
        (object?[], double) => Missing,
        (_, object?[] path) => path.Aggregate(parent, PathStep),
        _ => Unhandled,
    };

    private static object? PathStep(object? parent, object? step)
    {
        if (parent == Missing) return Missing;
        if (parent is not object?[]) return Child(parent, step);
        var isIndex = int.TryParse(step as string, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var index);
        return isIndex ? Child(parent, (double)index) : Unhandled;
    }

    private static object? HasKeys(object? value, object keys, bool needsAll)
    {
        Func<string, bool>? has = value switch
        {
            SqlObject members when IsPlain(members) => members.ContainsKey,
            object?[] items when Array.TrueForAll(items, item => item is string or double) => key => Array.IndexOf(items, key) >= 0,
            _ => null,
        };
        if (has is null || keys is PgMatrix) return Unhandled;
        if (keys is not object?[] several) return SqlValue.Of(has(PgValue.Text(keys)));
        return SqlValue.Of(needsAll ? several.OfType<string>().All(has) : several.OfType<string>().Any(has));
    }

    /// <param name="values">The stored document, and then the right side of each operator.</param>
    private object? Apply(object?[] values, SqlRun run)
    {
        var stored = values[0];
        for (var step = 0; step < steps.Length; step++)
        {
            var (kind, operand) = (steps[step].Kind, values[step + 1]!);
            var result = kind switch
            {
                Operator.Extract or Operator.ExtractText => Child(stored, operand),
                Operator.Contains => SqlValue.Of(Contains(stored, Pattern((string)operand), run, isTop: true)),
                _ => HasKeys(stored, operand, needsAll: kind == Operator.HasAll),
            };
            if (result == Unhandled) return Continue(Print(stored, run), step, values, run);
            if (result == Missing) return null;
            if (kind == Operator.ExtractText) return Unquoted(result, run);
            if (kind != Operator.Extract) return result;
            stored = result;
        }

        return Print(stored, run);
    }

    private object? Continue(object? value, int step, object?[] values, SqlRun run)
    {
        for (; step < steps.Length && value is not null; step++) value = steps[step].General.Apply([value, values[step + 1]], run);
        return value;
    }

    private string Print(object? stored, SqlRun run) => StoredJson.TextOfScalar(stored) ?? (string)reader.Apply([stored], run)!;

    private string? Unquoted(object? stored, SqlRun run) => stored as string ?? Print(stored, run) switch
    {
        "null" => null,
        ['"', ..] quoted => PgJson.TextOf(PgJson.Parse(quoted)),
        var text => text,
    };

    private JsonElement Pattern(string text) =>
        (_lastPattern is { } last && last.Text == text ? last : _lastPattern = new(text, PgJson.Parse(text))).Document;

    private bool Contains(object? stored, JsonElement part, SqlRun run, bool isTop = false)
    {
        switch (stored, part.ValueKind)
        {
            case (string text, var kind):
                return kind == JsonValueKind.String && part.ValueEquals(text);
            case (bool truth, var kind):
                return kind == (truth ? JsonValueKind.True : JsonValueKind.False);
            case (double number, JsonValueKind.Number) when part.TryGetInt32(out var integer):
                return number == integer;
            case (SqlObject members, JsonValueKind.Object) when IsPlain(members):
                foreach (var member in part.EnumerateObject())
                    if (!members.TryGetValue(member.Name, out var own) || !Contains(own, member.Value, run)) return false;
                return true;
            case (object?[] items, JsonValueKind.Array):
                foreach (var item in part.EnumerateArray())
                    if (!AnyContains(items, item, run)) return false;
                return true;
            default:
                return PgJsonFunctions.Contains(PgJson.Parse(Print(stored, run)), part, run, isTop);
        }
    }

    private bool AnyContains(object?[] items, JsonElement part, SqlRun run)
    {
        run.Host.CheckDeadline();
        return Array.Exists(items, item => Contains(item, part, run));
    }

    private sealed record ParsedText(string Text, JsonElement Document);
}
