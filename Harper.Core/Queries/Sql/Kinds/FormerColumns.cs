using Harper.Core.Schema;
using Harper.Core.Sql.Functions;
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

    public static bool IsIdOfBothForms(Expression value) => value is Field { Type: null, Declared.Name: "ID" };

    private static object? Converted(object? value, FieldType type) =>
        SqlCodec.Encode(value) is var stored && DeclaredForm.Differs(stored, type) ? SqlCodec.Decode(DeclaredForm.Of(stored.ToArray(), type).Span) : value;
}
