using System.Numerics;
using Harper.Core.Sql.Planning;
using Harper.Core.Sql.Syntax;
using Harper.Core.Values;

namespace Harper.Core.Sql.Kinds;

/// <summary>Compares a Float with a whole number from 2^53 on as a search does, by <see cref="OtherForms.OfFloat"/>.</summary>
internal static class LongDigits
{
    /// <summary>Null: the call is no such comparison.</summary>
    public static Call? Compared(Call call, SqlRun run)
    {
        var place = Array.FindIndex(call.Arguments, side => !Formulas.IsConstant(side));
        if (place < 0 || call.Arguments[place] is not { Declared.Name: "Float" } value || (place > 0 && call.Name is "IN" or "BETWEEN")) return null;
        var constants = call.Arguments.Where((_, index) => index != place).ToList();
        if (!constants.TrueForAll(side => Formulas.IsConstant(side) && !Formulas.HasLatePart(side))) return null;
        var given = constants.ConvertAll(side => side is Literal literal ? literal.Value : new Formulas(run).Of(side)([]));
        if (!given.Exists(one => SqlValue.Numeric(one) is BigInteger) || given.Exists(one => one is string && SqlValue.Numeric(one) is null)) return null;

        // A column with its type would convert each form to the same float.
        var untyped = FormerColumns.Stored(value) is Field column ? value.Replace(part => part == column ? column with { Type = null } : null) : value;
        var forms = given.ConvertAll(one => NumbersOf(one).ConvertAll(form => new Literal(call.At, form)));
        if (call.Name is "=" or "<>" or "IN")
        {
            // A field of a nested type may still be the text that it was.
            var texts = FormerColumns.Stored(value) is Field ? [] : given.OfType<string>().Select(text => new Literal(call.At, text));
            var among = new Call(call.At, "IN", [untyped, .. forms.SelectMany(all => all), .. texts]);
            return call.Name == "<>" ? new Call(call.At, "NOT", [among]) : among;
        }

        if (call.Name == "BETWEEN") return call with { Arguments = [untyped, forms[0][0], forms[1][^1]] };
        var bound = call.Name is "<=" or ">" == (place == 0) ? forms[0][^1] : forms[0][0];
        return call with { Arguments = place == 0 ? [untyped, bound] : [bound, untyped] };
    }

    private static List<object?> NumbersOf(object? constant) => (constant is string ? SqlValue.Numeric(constant) : constant) switch
    {
        BigInteger whole => [.. OtherForms.OfFloat(whole).Select(form => SqlCodec.Decode(form))],
        var other => [other],
    };
}
