using System.Buffers;
using System.Numerics;
using Harper.Core.Schema;
using Harper.Core.Sql.Functions;
using Harper.Core.Sql.Planning;
using Harper.Core.Sql.Syntax;
using Harper.Core.Values;

namespace Harper.Core.Sql.Kinds;

/// <summary>
/// Gives a constant the declared type of the value that it is compared with, such as <c>address->zip</c> or <c>MAX(age)</c>. For a stored attribute
/// <see cref="Formulas.Constant"/> does that.
/// </summary>
internal static class TypedComparisons
{
    public static Call Compared(Call call, ColumnBinder binder)
    {
        var run = binder.Scope.Run;
        if (LongDigits.Compared(call, run) is { } ofFloat) return ofFloat;
        var hasDigits = Array.Exists(call.Arguments, side => side.Time == TimeKind.Digits);
        var value = Array.Find(call.Arguments, side => side.Declared is { Fields: null, Values: null, Element: null });
        if (call is { Name: "IN", Arguments: [var id, .. var items] } && FormerColumns.IsIdOfBothForms(id) && !Array.TrueForAll(items, Formulas.IsConstant))
        {
            var others = items.Where(item => Formulas.IsConstant(item) && !Formulas.HasLatePart(item))
                .Select(item => new Literal(item.At, new Formulas(run).Of(item)([])))
                .Select(item => item with { Value = Converted(item, id, call.Name, run.Text) });
            return call with { Arguments = [.. call.Arguments, .. others] };
        }

        if (value is null or Field { Type: not null } || !Array.TrueForAll(call.Arguments, side => ReferenceEquals(side, value) || Formulas.IsConstant(side)))
            return hasDigits ? OfNumbers(call) : call with { Arguments = Array.ConvertAll(call.Arguments, FormerColumns.WithIdType) };
        var written = Array.ConvertAll(
            call.Arguments, side => side is Call && Formulas.IsConstant(side) ? new Literal(side.At, new Formulas(run).Of(side)([])) : side);
        var typed = Array.ConvertAll(written, side => side is Literal literal ? literal with { Value = Converted(literal, value, call.Name, run.Text) } : side);
        if (hasDigits) return OfNumbers(call with { Arguments = typed });
        if (typed.SequenceEqual(written) || (call.Name == "IN" && written[0] is Literal)) return call;

        // The value may be older than its type. Then it has no order with a typed constant, so it is compared with the written one.
        if (call.Name is not ("=" or "<>" or "IN"))
        {
            binder.Again(value);
            var converted = StoredDates.Compared(call with { Arguments = typed }, binder);
            var exact = new Call(call.At, "COALESCE", [converted, call]);

            // The first part changes no answer, but an index can serve it.
            return value is Field ? new Call(call.At, "AND", [new Call(call.At, "OR", [converted, call]), exact]) : exact;
        }
        var among = new Call(call.At, "IN", [value, .. typed.Union(written).OfType<Literal>()]);
        return call.Name == "<>" ? new Call(call.At, "NOT", [among]) : among;
    }

    /// <summary>A comparison of a constant with any element of a list. The elements may be older than their type, so equality seeks both forms.</summary>
    public static Call WithElements(Call any, SqlText text)
    {
        if (any.Arguments is not [Literal written, { Declared.Element: { } type } list, Literal { Value: string sign } signed]) return any;
        var typed = written with { Value = Converted(written, list with { Declared = type }, "=", text) };
        var converted = any with { Arguments = [typed, list, signed] };
        return typed == written ? any : sign == "=" && list is Field ? new Call(any.At, "OR", [converted, any]) : converted;
    }

    private static Call OfNumbers(Call call) => call with
    {
        Arguments = Array.ConvertAll(
            call.Arguments,
            side => side is Literal { Value: string text } literal ? literal with { Value = SqlValue.Numeric(text) ?? text } : Forms.AsNumber(side)),
    };

    private static object? Converted(Literal literal, Expression compared, string sign, SqlText text)
    {
        var (type, isEquality) = (compared.Declared!.Name, sign is "=" or "<>" or "IN");
        return (literal.Value, type) switch
        {
            (double or BigInteger, "String" or "ID") => SqlValue.Text(literal.Value),
            (string digits, "ID") when isEquality && SqlValue.Numeric(digits) is { } number && SqlValue.Text(number) == digits => number,
            (BigInteger whole, "Float") => Json.JsonNumber.Nearest(whole),
            (double or string, "Boolean") when Spelled.Truth(SqlValue.Text(literal.Value)!) is { } truth => SqlValue.Of(truth),
            // StoredDates compares with such a text.
            (string written, "Date") when DateFunctions.AsTime(written) is double => written,
            (string written, "Int" or "Long" or "Float" or "BigInt" or "Date" or "Boolean") => Checked(written),
            _ => literal.Value,
        };

        object? Checked(string written)
        {
            var converted = new ArrayBufferWriter<byte>();
            if (TypedValue.TryConvert(SqlCodec.Encode(written), type, converted)) return SqlCodec.Decode(converted.WrittenSpan);
            return sign is "=" or "IN" || (sign == "<>" && (written.Length == 0 || compared is not Call { Name: "->" })) ? written
                : throw text.Invalid(literal.At, $"'{SqlText.Short(written)}' cannot be compared with {NameOf(compared)}, which has the type {type}");
        }
    }

    private static string NameOf(Expression value) => value switch
    {
        Field field => field.Name,
        Call { Name: "->", Arguments: [var whole, Literal { Value: string name }] } => $"{NameOf(whole)}->{name}",
        Call { Name: "->", Arguments: [var list, _] } => NameOf(list),
        _ => "this value",
    };
}
