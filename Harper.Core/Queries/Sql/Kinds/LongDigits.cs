using System.Numerics;
using Harper.Core.Sql.Planning;
using Harper.Core.Sql.Syntax;
using Harper.Core.Values;

namespace Harper.Core.Sql.Kinds;

/// <summary>Compares a Float with a number from 2^53 on as a search does, by <see cref="OtherForms.OfFloat"/>.</summary>
internal static class LongDigits
{
    /// <summary>Null: the call is no such comparison.</summary>
    public static Call? Compared(Call call, SqlRun run)
    {
        var place = Array.FindIndex(call.Arguments, side => !Formulas.IsConstant(side));
        if (place < 0 || call.Arguments[place] is not { Declared.Name: "Float" } value || (place > 0 && call.Name is "IN" or "BETWEEN")) return null;
        var forms = call.Arguments.Where((_, index) => index != place).Select(side => FormsOf(side, run)).ToList();
        if (!forms.Exists(all => all.Count > 1) || (call.Name == "BETWEEN" && forms.Exists(all => all is [Literal { Value: string }]))) return null;

        // A column with its type would convert each form to the same float.
        var untyped = Forms.AsNumber(
            FormerColumns.Stored(value) is Field column ? value.Replace(part => part == column ? column with { Type = null } : null) : value);
        if (call.Name is "=" or "<>" or "IN")
        {
            var among = new Call(call.At, "IN", [untyped, .. forms.SelectMany(all => all)]);
            return call.Name == "<>" ? new Call(call.At, "NOT", [among]) : among;
        }

        if (call.Name == "BETWEEN") return call with { Arguments = [untyped, forms[0][0], forms[1][^1]] };
        var bound = BoundOf(forms[0], call.Name, isLeft: place > 0);
        return call with { Arguments = place == 0 ? [untyped, bound] : [bound, untyped] };
    }

    /// <summary>The same for a comparison with any element of a list. One list holds a number in one form only.</summary>
    public static Call? WithElements(Call any, SqlRun run)
    {
        if (any.Arguments is not [Literal written, { Declared.Element.Name: "Float" } list, Literal { Value: string sign } signed]
            || FormsOf(written, run) is not { Count: > 1 } forms) return null;
        if (sign is not ("=" or "<>")) return With(BoundOf(forms, sign, isLeft: true));
        return list.Parts().All(part => part is Field or Literal or Call { Name: "->" or FormerColumns.Name })
            ? new Call(any.At, sign == "=" ? "OR" : "AND", [.. forms.Select(With)]) : null;

        Call With(Expression form) => any with { Arguments = [form, list, signed] };
    }

    /// <param name="isLeft">The constant stands before the sign.</param>
    private static Expression BoundOf(List<Expression> forms, string sign, bool isLeft) => sign is "<=" or ">" != isLeft ? forms[^1] : forms[0];

    private static List<Expression> FormsOf(Expression side, SqlRun run)
    {
        if (!Formulas.IsConstant(side) || Formulas.HasLatePart(side)) return [Forms.AsNumber(side)];
        var given = side is Literal literal ? literal.Value : new Formulas(run).Of(side)([]);
        var number = given is string ? SqlValue.Numeric(given) ?? given : given;
        return number is BigInteger or double && OtherForms.OfFloat(SqlCodec.Encode(number)) is { IsEmpty: false } forms
            ? [.. forms.Select(form => new Literal(side.At, SqlCodec.Decode(form)))]
            : [new Literal(side.At, number)];
    }
}
