using System.Runtime.CompilerServices;
using Harper.Core.Operations;
using Harper.Core.Schema;
using Harper.Core.Sql.Nesting;
using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Kinds;

/// <summary>Follows the type that a schema declares from an attribute to its members, and to whatever hands them on.</summary>
internal static class DeclaredTypes
{
    private static readonly ConditionalWeakTable<TableDefinition, Dictionary<string, FieldType>> NotPlain = [];

    public static bool IsNumber(FieldType? type) => TypedValue.IsNumber(type?.Name);

    /// <summary>A stored or a computed attribute, with its kind and its declared type.</summary>
    public static Field Of(Field field, TableDefinition table)
    {
        var derived = table.Derived.Find(field.Name);
        var attribute = derived is null ? table.Find(field.Name) : null;
        if (attribute?.Column is { IsRanked: true, IsArray: false } column) return OfRanked(field, column);
        var name = derived is null ? attribute?.ComparedType : NameOf(derived);
        var type = name is null or "Any" ? null : NotPlain.GetValue(table, Read).GetValueOrDefault(field.Name) ?? new FieldType(name, false);
        // A computed value is not converted to its type, so a time or a number may be a text.
        var kind = name == "Date" ? attribute is null ? TimeKind.Mixed : TimeKind.Number
            : attribute is null && TypedValue.IsNumber(name) ? TimeKind.Digits
            : attribute?.IsWriteTime == true ? TimeKind.Number : name == "Int" ? TimeKind.Plain : TimeKind.None;
        return field with { Time = kind, Declared = type };
    }

    /// <summary>A member or an element. It may be older than its type, and is then stored as it was written.</summary>
    public static Call Member(Call call)
    {
        var type = (call.Name, call.Arguments[0].Declared, call.Arguments[1]) switch
        {
            (_, null, _) => null,
            ("JSON_EXTRACT", var whole, Literal { Value: string and ['$', ..] path }) =>
                path.Split(['.', '['], StringSplitOptions.RemoveEmptyEntries).Skip(1).Aggregate<string, FieldType?>(whole, Within),
            ("->", var whole, Literal { Value: string name }) => whole.Fields?.GetValueOrDefault(name),
            ("->", var list, _) => list.Element,
            _ => null,
        };
        return call with { Declared = type, Time = IsNumber(type) ? TimeKind.Digits : type?.Name == "Date" ? TimeKind.Mixed : TimeKind.None };

        static FieldType? Within(FieldType? whole, string step) => step.EndsWith(']') ? whole?.Element : whole?.Fields?.GetValueOrDefault(step.Trim('"'));
    }

    /// <summary>The type of a list's elements, if one is declared. A computed list has that of its sources: <c>COALESCE(ages, ARRAY[])</c> has Ints.</summary>
    public static FieldType? ElementOf(Expression list) => list.Declared?.Element ?? list switch
    {
        Call { Detail: SubSelect { Query.Kind: SubQueryKind.List } rows } => rows.Rows.Columns[0].Declared,
        Call { Name: "[]" } items => Merged(items.Arguments),
        Call { Name: "DISTINCT_ARRAY", Arguments: [var whole] } => ElementOf(whole),
        Call call when HandedValues.NameOf(call) == "ARRAY" => HandedValues.ValueOf(call)?.Declared,
        Call call => HandedValues.Given(call).Where(given => !ComparedSide.IsConstant(given)).Select(ElementOf).DistinctBy(type => type?.Name).ToList()
            is [var only] ? only : null,
        _ => null,
    };

    /// <summary>The type of a value that is one of these; null: they have no common one.</summary>
    public static FieldType? Merged(Expression[] values) => Array.Find(values, value => value.Declared is not null)?.Declared is { } type
        && Array.TrueForAll(values, value => Fits(type, value.Kind(), value.Declared)) ? values.Select(value => value.Declared).Aggregate(type, Common) : null;

    /// <summary>The type of values that fit each other. Long whole numbers among floats are still compared with all their digits.</summary>
    public static FieldType Common(FieldType first, FieldType? other) => first.Name == "Float" && other?.Name is "BigInt" or "Long" ? other : first;

    /// <summary>Whether a value of some kind and type can stand among those of a declared type.</summary>
    public static bool Fits(FieldType type, TimeKind kind, FieldType? own) => own is not null ? AreSame(type, own) || (IsNumber(type) && IsNumber(own))
        : kind == TimeKind.Null || (kind == TimeKind.Plain && IsNumber(type)) || (kind == TimeKind.Word && type.Name == "String");

    /// <summary>This dialect computes with floats, so beyond comparing and sorting it reads an exact decimal as one.</summary>
    private static Field OfRanked(Field field, ColumnType column) => column.Family == TypeFamily.Numeric
        ? field with { Type = null, Time = TimeKind.Digits, Declared = new FieldType("Float", false) { Ranking = column } }
        : field with { Declared = new FieldType(column.PlainType, false) { Ranking = column } };

    private static bool AreSame(FieldType? one, FieldType? other) => one?.Name == other?.Name && (one?.Element is null || AreSame(one.Element, other!.Element));

    private static string NameOf(DerivedAttribute derived) => derived.IsList ? AttributeTypes.Array : derived.Type;

    private static Dictionary<string, FieldType> Read(TableDefinition table) => FieldType.WithDerived(table) ?? [];
}
