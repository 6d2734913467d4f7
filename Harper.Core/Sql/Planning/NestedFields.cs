using System.Buffers;
using Harper.Core.Schema;
using Harper.Core.Sql.Functions;
using Harper.Core.Sql.Syntax;
using Harper.Core.Values;

namespace Harper.Core.Sql.Planning;

/// <summary>Gives a constant that is compared with <c>address->zip</c> the type that the schema declares for that field.</summary>
internal static class NestedFields
{
    /// <summary>The column from which an expression takes a member; null: it is no such expression.</summary>
    public static Field? RootOf(Expression value) => value is Call { Name: "->", Arguments: [var whole, Literal] } ? whole as Field ?? RootOf(whole) : null;

    public static Call Compared(Call call, BoundTable[] tables, SqlRun run)
    {
        if (!call.IsComparison || call.Arguments.Where(value => value is not Literal).ToList() is not [var member] || RootOf(member) is not { } root
            || FieldType.NameAt(tables[root.Table].Definition, [.. PathOf(member)]) is not { } type) return call;
        var isEquality = call.Name is "=" or "<>" or "IN";
        var typed = Array.ConvertAll(call.Arguments, value => value is Literal literal ? literal with { Value = Converted(literal) } : value);
        if (typed.SequenceEqual(call.Arguments) || (call.Name == "IN" && call.Arguments[0] is Literal)) return call;

        // The field may hold values from before its type was checked. They have no order with a typed constant, so they are compared with the written one.
        if (!isEquality) return new Call(call.At, "COALESCE", [StoredDates.Compared(call with { Arguments = typed }, tables, run), call]);
        var among = new Call(call.At, "IN", [member, .. typed.Union(call.Arguments).OfType<Literal>()]);
        return call.Name == "<>" ? new Call(call.At, "NOT", [among]) : among;

        object? Converted(Literal literal) => (literal.Value, type) switch
        {
            (double number, "String") => SqlValue.Text(number),
            (double number, "ID") when isEquality => SqlValue.Text(number),
            (string digits, "ID") when isEquality && SqlValue.Numeric(digits) is double number && SqlValue.Text(number) == digits => number,
            (string written, "Boolean") when Spelled.Truth(written) is { } truth => SqlValue.Of(truth),

            // StoredDates compares with such a text.
            (string written, "Date") when DateFunctions.AsTime(written) is double => written,
            (string written, "Int" or "Long" or "Float" or "BigInt" or "Date" or "Boolean") => Checked(literal.At, written),
            _ => literal.Value,
        };

        object? Checked(int at, string written)
        {
            var converted = new ArrayBufferWriter<byte>();
            if (TypedValue.TryConvert(SqlCodec.Encode(written), type, converted)) return SqlCodec.Decode(converted.WrittenSpan);
            return call.Name is "=" or "IN" || (written.Length == 0 && call.Name == "<>") ? written
                : throw run.Text.Invalid(
                    at, $"'{SqlText.Short(written)}' cannot be compared with {string.Join("->", PathOf(member))}, which has the type {type}");
        }
    }

    /// <summary>Places in lists are left out, because all elements have one type.</summary>
    private static IEnumerable<string> PathOf(Expression value) => value switch
    {
        Call { Arguments: [var whole, Literal { Value: string name }] } => PathOf(whole).Append(name),
        Call { Arguments: [var list, _] } => PathOf(list),
        _ => [((Field)value).Name],
    };
}
