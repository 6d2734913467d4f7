using System.Numerics;
using Harper.Core.Schema;
using Harper.Core.Sql.Functions;
using Harper.Core.Sql.Planning;
using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Kinds;

/// <summary>Lets a statement see <see cref="FormerValues"/> in their declared type.</summary>
internal static class FormerColumns
{
    public const string Name = "(declared)";

    /// <summary>An ID that may be a number loses its <see cref="Field.Type"/>, so that <see cref="TypedComparisons"/> seeks both its forms.</summary>
    public static Expression Converted(Field field, TableDefinition table) =>
        field.Type == "ID" && FormerValues.MayHaveNumberIds(table, field.Name) ? field with { Type = null }
        : FormerValues.TypeOf(table, field.Name) is not { } type ? field
        : new Call(field.At, Name, [field])
        {
            Function = new SqlFunction(Name, 1, 1, (values, _) => Converted(values[0], type)),
            Time = field.Time,
            Declared = field.Declared,
        };

    /// <summary>The column as it is stored, if the value is just that column.</summary>
    public static Expression Stored(Expression value) => value is Call { Name: Name, Arguments: [var field] } ? field : value;

    /// <summary>An ID with the type that <see cref="Converted(Field, TableDefinition)"/> has taken from it.</summary>
    public static Expression WithIdType(Expression value) => IsIdOfBothForms(value) ? (Field)value with { Type = "ID" } : value;

    /// <summary>
    /// A Float may hold a whole number from 2^53 on that a former type has stored. So in an equality with such digits it loses its <see cref="Field.Type"/>,
    /// and <see cref="TypedComparisons"/> seeks both the digits and their float.
    /// </summary>
    public static Call WithLongDigits(Call call, SqlRun run)
    {
        var value = Formulas.IsConstant(call.Arguments[0]) && call.Name != "IN" ? call.Arguments[^1] : call.Arguments[0];
        if (call.Name is not ("=" or "<>" or "IN") || Stored(value) is not Field { Type: "Float" } field
            || !Array.TrueForAll(call.Arguments, side => side == value || (Formulas.IsConstant(side) && !Formulas.HasLatePart(side)))) return call;
        var sides = Array.ConvertAll(
            call.Arguments, side => side == value ? value.Replace(part => part == field ? field with { Type = null } : null) : WholeOr(side));
        return Array.Exists(sides, side => side is Literal { Value: BigInteger }) ? call with { Arguments = sides } : call;

        Expression WholeOr(Expression constant) =>
            new Formulas(run).Of(constant)([]) is var given && (given is string text ? SqlValue.Numeric(text) : given) is BigInteger whole
                ? new Literal(constant.At, whole) : constant;
    }

    public static bool IsIdOfBothForms(Expression value) => value is Field { Type: null, Declared.Name: "ID" };

    private static object? Converted(object? value, FieldType type) =>
        SqlCodec.Encode(value) is var stored && DeclaredForm.Differs(stored, type) ? SqlCodec.Decode(DeclaredForm.Of(stored.ToArray(), type).Span) : value;
}
