using System.Collections;
using System.Diagnostics.CodeAnalysis;
using System.Linq.Expressions;
using System.Reflection;
using System.Runtime.CompilerServices;

namespace Harper.Client;

/// <summary>Knows which objects of the program hold just what they are given, and are equal when that is. A node can stand in only for those.</summary>
[UnconditionalSuppressMessage("Trimming", "IL2070", Justification = Reason)]
[UnconditionalSuppressMessage("Trimming", "IL2075", Justification = Reason)]
internal static class Members
{
    private const string Reason = "A member that was trimmed is one that the program does not run.";
    private const BindingFlags OfInstance = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic;

    public static bool IsOfFramework(Type type) => type.Namespace?.Split('.')[0] is "System" or "Microsoft";

    /// <summary>A field, or a property whose accessors have no code of the program.</summary>
    public static bool IsPlain(MemberInfo member) =>
        member is not PropertyInfo property || Array.TrueForAll(property.GetAccessors(nonPublic: true), IsGenerated);

    /// <summary>The same in an object of a type that may override it.</summary>
    public static bool IsPlain(MemberInfo member, Type type) =>
        IsPlain(member) && Array.TrueForAll(type.GetProperties(OfInstance), own => own.Name != member.Name || IsPlain(own));

    /// <summary>Whether a constructor stores its parameter of this name, unchanged, in the member of the same name.</summary>
    public static bool Keeps(ConstructorInfo constructor, string name)
    {
        var place = Array.FindIndex(constructor.GetParameters(), parameter => parameter.Name == name) + 1;
        // Native AOT leaves no code to read, and a name does not show whether an initializer changes the value.
        if (place == 0 || Instruction.TryOf(constructor) is not { } code) return false;
        var stores = Enumerable.Range(0, code.Length).Where(at => MayStore(code[at])).ToList();
        if (stores is not [var only] || Array.Exists(code, each => each.Name is "starg" or "ldarga" && Equals(each.Operand, place))) return false;
        var inner = code[only].Operand as ConstructorInfo;
        var first = only - (inner?.GetParameters().Length ?? 1) - 1;
        if (first < 0 || Array.Exists(code[first..only], each => each.Name != "ldarg")
            || Array.Exists(code[..first], each => each.Name == "ret" || (each is { Name: ['b', ..], Operand: int target } && target > code[first].Offset)))
            return false;
        return inner is null ? Equals(code[only - 1].Operand, place) && (code[only].Operand is not MethodInfo setter || IsGenerated(setter))
            : Equals(code[first + 1 + Array.FindIndex(inner.GetParameters(), parameter => parameter.Name == name)].Operand, place) && Keeps(inner, name);

        bool MayStore(Instruction each) => (each.Name, each.Operand) switch
        {
            ("stfld", FieldInfo field) => field.Name == name || field.Name == $"<{name}>k__BackingField",
            ("call" or "callvirt", MethodBase { IsStatic: false, DeclaringType: { } type } own)
                when type != typeof(object) && type.IsAssignableFrom(constructor.DeclaringType) =>
                own is ConstructorInfo ? type.GetProperty(name, OfInstance) is not null : !IsGenerated(own) || own.Name == $"set_{name}",
            _ => false,
        };
    }

    /// <summary>An anonymous type or a positional record, which holds only its arguments and whose equality is theirs.</summary>
    public static bool IsItsArguments(NewExpression made) => made.Members is not null
        || (made.Arguments.Count > 0 && EqualsByValue(made.Type) && FieldsOf(made.Type) <= made.Arguments.Count
            && Array.TrueForAll(made.Constructor!.GetParameters(), parameter => Keeps(made.Constructor, parameter.Name!)));

    public static bool EqualsByValue(Type type) =>
        type.IsEnum || (!HasOwnEquality(type) && (type.IsValueType || Array.Exists(type.GetInterfaces(), face => face.Name == "IEquatable`1")));

    public static bool HasOwnEquality(Type type) =>
        Array.Exists(type.GetMethods(OfInstance), method => !IsOfFramework(method.DeclaringType!) && method.Name.Split('.')[^1] == nameof(Equals)
            && !IsGenerated(method));

    /// <summary>By what a collection finds an element: its comparer, or itself if that is code of the program. Null: by the element's own equality.</summary>
    public static object? ComparerIn(object? collection)
    {
        if (collection is null or Array) return null;
        var type = collection.GetType();
        if (type.Name[0] != '<' && Array.Exists(type.GetMethods(), method => method.Name == "Contains" && !IsOfFramework(method.DeclaringType!)))
            return collection;
        if (type.Name is "KeyCollection" or "KeyList" or "ReadOnlySet`1")
            return ComparerIn(type.GetFields(OfInstance).Select(field => field.GetValue(collection)).OfType<IEnumerable>().FirstOrDefault());
        return Array.Find(type.GetProperties(), property => property.Name is "Comparer" or "KeyComparer")?.GetValue(collection);
    }

    /// <summary>Whether a comparer is the one that its type of element has anyway.</summary>
    public static bool IsDefault(object comparer) =>
        comparer == StringComparer.Ordinal || comparer == EqualityComparer<string>.Default
        || (comparer.GetType() is { Namespace: "System.Collections.Generic", Name: var name }
            && name is not ("DelegateEqualityComparer`1" or "ComparisonComparer`1" or nameof(ReferenceEqualityComparer)));

    private static bool IsGenerated(MethodBase method) => method.IsDefined(typeof(CompilerGeneratedAttribute), inherit: false);

    private static int FieldsOf(Type? type) => type is null ? 0 : type.GetFields(OfInstance | BindingFlags.DeclaredOnly).Length + FieldsOf(type.BaseType);
}
