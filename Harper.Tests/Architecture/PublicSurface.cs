using System.Reflection;
using System.Runtime.CompilerServices;
using Harper.Actors.Operations;
using Harper.Core.Identity;
using Harper.Host.Schema;
using Harper.Storage.Rocks;

namespace Harper.Tests.Architecture;

/// <summary>
/// The public members of the server's assemblies as lines of text, one per member, in the form in which <c>released-surface.txt</c> keeps them. What the
/// compiler adds to records (equality, copying, printing) is left out.
/// </summary>
internal static class PublicSurface
{
    private const BindingFlags Declared = BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.Instance | BindingFlags.Static | BindingFlags.DeclaredOnly;

    private static readonly HashSet<string> OfRecords =
        ["Equals", "GetHashCode", "ToString", "PrintMembers", "<Clone>$", "op_Equality", "op_Inequality", "EqualityContract", "CompareTo"];

    private static readonly Assembly[] Products =
        [
        typeof(NodeName).Assembly, typeof(OperationCatalog).Assembly, typeof(RocksStore).Assembly, typeof(GraphQlSchemaReader).Assembly,
    ];

    public static IEnumerable<Type> Types() => Products.SelectMany(assembly => assembly.GetExportedTypes()).OrderBy(type => type.FullName, StringComparer.Ordinal);

    /// <summary>Whole signatures. A question mark follows a parameter that a caller may leave out.</summary>
    public static IEnumerable<string> Members(Type type) => type.GetMembers(Declared).Where(IsOpen).Select(Line).Distinct().Order(StringComparer.Ordinal);

    private static bool IsOpen(MemberInfo member) => !OfRecords.Contains(member.Name) && member switch
    {
        ConstructorInfo constructor => IsOpen(constructor) && !IsCopy(constructor),
        MethodInfo method => IsOpen(method) && !(method.IsSpecialName && !method.Name.StartsWith("op_", StringComparison.Ordinal)),
        PropertyInfo property => property.GetAccessors(nonPublic: true).Any(IsOpen),
        FieldInfo field => (field.IsPublic || field.IsFamily) && !field.IsSpecialName,
        EventInfo happening => happening.AddMethod is { } add && IsOpen(add),
        _ => false,
    };

    private static bool IsOpen(MethodBase method) => method.IsPublic || method.IsFamily || method.IsFamilyOrAssembly;

    private static bool IsCopy(ConstructorInfo constructor) =>
        constructor.GetParameters() is [var only] && only.ParameterType == constructor.DeclaringType;

    private static string Line(MemberInfo member) => member switch
    {
        ConstructorInfo constructor => $".ctor({Parameters(constructor.GetParameters())})",
        MethodInfo method => $"{method.Name}{Arguments(method.GetGenericArguments())}({Parameters(method.GetParameters())}): {Result(method)}",
        PropertyInfo property => Line(property),
        FieldInfo { IsLiteral: true, DeclaringType.IsEnum: true } value => $"{value.Name} = {value.GetRawConstantValue()}",
        FieldInfo field => $"{field.Name}: {(field.IsStatic ? "static " : "")}{Name(field.FieldType)}",
        _ => $"{member.Name}: event {Name(((EventInfo)member).EventHandlerType!)}",
    };

    private static string Line(PropertyInfo property)
    {
        var accessors = property.GetAccessors(nonPublic: true).Where(IsOpen).ToList();
        var names = accessors.Select(accessor => accessor.ReturnType != typeof(void) ? "get"
            : accessor.ReturnParameter.GetRequiredCustomModifiers().Contains(typeof(IsExternalInit)) ? "init" : "set");
        var index = property.GetIndexParameters() is { Length: > 0 } parameters ? $"[{Parameters(parameters)}]" : "";
        return $"{property.Name}{index} {string.Join(' ', names.Order())}: {(accessors[0].IsStatic ? "static " : "")}{Name(property.PropertyType)}";
    }

    private static string Result(MethodInfo method) => (method.IsStatic ? "static " : "") + Name(method.ReturnType);

    private static string Parameters(ParameterInfo[] parameters) => string.Join(", ", parameters.Select(parameter =>
        $"{(parameter.IsOut ? "out " : parameter.IsIn ? "in " : "")}{Name(parameter.ParameterType)} {parameter.Name}{(parameter.IsOptional ? "?" : "")}"));

    private static string Arguments(Type[] types) => types is [] ? "" : $"<{string.Join(", ", types.Select(Name))}>";

    private static string Name(Type type) =>
        type.HasElementType ? Name(type.GetElementType()!) + (type.IsArray ? "[]" : type.Name[^1..]) : type.Name.Split('`')[0] + Arguments(type.GetGenericArguments());
}
