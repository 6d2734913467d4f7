using System.Globalization;
using System.Text.RegularExpressions;
using Harper.Core.Operations;

namespace Harper.Core.Schema;

/// <summary>The type Decimal of schema files and operations, which is the <c>numeric</c> of SQL.</summary>
internal static partial class Decimals
{
    public const string Name = "Decimal";

    /// <summary>Whether a type is <c>Decimal</c>, or has its sizes as in <c>Decimal(10,2)</c>.</summary>
    public static bool IsNamed(string? type) => type is not null && Spelled().IsMatch(type);

    public static string Spelling(int precision, int scale) => string.Create(CultureInfo.InvariantCulture, $"{Name}({precision},{scale})");

    /// <summary>The attribute as a column, if its type or that of its elements is a Decimal.</summary>
    /// <param name="problem">Not empty: why it cannot be one. It stays as it is then.</param>
    public static AttributeDefinition Resolved(AttributeDefinition attribute, out string problem)
    {
        problem = "";
        var isList = attribute.Type == AttributeTypes.Array;
        if (Spelled().Match((isList ? attribute.Elements : attribute.Type) ?? "") is not { Success: true, Groups: var parts }) return attribute;
        var column = new ColumnType(TypeFamily.Numeric) { Size = NumberOf(parts["precision"]), Scale = NumberOf(parts["scale"]) ?? 0, IsArray = isList };
        problem = column.Size is < 1 or > DecimalText.MaxDigits || column.Scale < 0 || column.Scale > column.Size
                ? $"a Decimal has a precision from 1 to {DecimalText.MaxDigits}, and a scale from 0 to its precision"
            : attribute.IsPrimaryKey && !column.CanBeKey ? $"a Decimal that is the key needs a precision of at most {ColumnType.FloatDigits}, or the scale 0"
            : attribute.IsUnique && !isList && !column.HasOneForm ? "a unique Decimal needs a precision and a scale"
            : attribute.Assigned != AssignedTime.None ? "a Decimal cannot hold a time"
            : "";
        return problem.Length == 0 ? attribute.As(column) : attribute;

        static int? NumberOf(Group digits) => digits.Success ? int.Parse(digits.ValueSpan, CultureInfo.InvariantCulture) : null;
    }

    [GeneratedRegex(@"\ADecimal(\((?<precision>-?[0-9]{1,9})(, ?(?<scale>-?[0-9]{1,9}))?\))?\z")]
    private static partial Regex Spelled();
}
