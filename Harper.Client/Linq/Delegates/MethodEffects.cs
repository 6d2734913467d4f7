using System.Collections;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Security.Cryptography;

namespace Harper.Client;

internal enum Effect { None, Unknown, Changes }

/// <summary>Judges whether a method changes anything but the objects that it makes: the framework's by their names, and the program's by their code.</summary>
internal sealed class MethodEffects
{
    /// <summary>A change far below a call is mostly that of a cache, so it only counts as unknown.</summary>
    private const int DeepestChange = 3, MostMethods = 200;

    private static readonly ConditionalWeakTable<MethodBase, Effect?[]> Known = [];

    private static readonly string[] Drawing = ["NewGuid", "CreateVersion7", "GetRandomFileName"];

    private static readonly string[] Changing =
    [
        "Add", "TryAdd", "GetOrAdd", "Remove", "TryRemove", "TryUpdate", "Append", "Insert", "Dequeue", "TryDequeue", "Pop", "TryPop", "Take", "TryTake",
        "MoveNext", "Read", "Write", "TryWrite",
    ];

    private static readonly string[] Computing =
        ["System.Linq", "System.Collections", "System.Text", "System.Globalization", "System.Numerics", "System.Runtime", "System.Security.Cryptography"];

    private readonly HashSet<(MethodBase, bool)> _seen = [];

    /// <param name="isOnNew">The caller has just made the object of the method, so nobody else sees that change.</param>
    public static Effect Of(MethodBase method, bool isOnNew) =>
        Known.GetValue(method, _ => new Effect?[2])[isOnNew ? 1 : 0] ??= new MethodEffects().Judge(method, isOnNew, depth: 0);

    private static bool Begins(string name, params string[] beginnings) => Array.Exists(beginnings, each => name.StartsWith(each, StringComparison.Ordinal));

    private static Effect OfFramework(MethodBase method, Type type, bool isOnNew)
    {
        if (Begins(method.Name, "get_", "op_")) return Effect.None;
        if (type == typeof(Random) || type == typeof(RandomNumberGenerator) || type == typeof(Interlocked) || type == typeof(Console)
            || Begins(method.Name, Drawing)) return Effect.Changes;
        var isStatement = method is MethodInfo called && called.ReturnType == typeof(void);
        var hasState = !method.IsStatic && !isOnNew && !type.IsValueType && type != typeof(string) && type.Namespace != "System.Collections.Immutable";
        if (hasState && (isStatement || Begins(method.Name, Changing))) return Effect.Changes;
        var computes = type.Namespace == "System" || Begins(type.Namespace!, Computing) || type == typeof(Path) || type == typeof(System.Net.WebUtility);
        var acts = method.IsStatic && (isStatement || type == typeof(CollectionExtensions))
            && !Begins(method.Name, "ThrowIf", "InitializeArray", "SetCount", "GetValueOrDefault");
        return computes && !acts && method.Name != "Invoke" ? Effect.None : Effect.Unknown;
    }

    private Effect Judge(MethodBase method, bool isOnNew, int depth)
    {
        if (method.DeclaringType is not { } type) return Effect.Unknown;
        if (Members.IsOfFramework(type)) return OfFramework(method, type, isOnNew);
        if (type.Name == "<PrivateImplementationDetails>" || !_seen.Add((method, isOnNew))) return Effect.None;
        var isGetter = Begins(method.Name, "get_");
        if (Instruction.TryOf(method) is not { } code) return isGetter || (isOnNew && method.IsSpecialName) ? Effect.None : Effect.Unknown;
        if (_seen.Count > MostMethods || method.IsDefined(typeof(StateMachineAttribute))) return Effect.Unknown;
        var objects = new Objects(method, code, isOnNew);
        var effect = code.Max(instruction => (instruction.Name, instruction.Operand) switch
        {
            // A getter that stores an object makes it on its first call.
            ("stfld" or "stsfld", FieldInfo field) => Effects.IsCache(field) || (isGetter && !field.FieldType.IsValueType)
                || (!field.IsStatic && objects.AreNew(field.DeclaringType!)) ? Effect.None : objects.Doubted(Effect.Changes, field),
            ("stelem" or "stind" or "stobj", _) => objects.SharesPlaces ? Effect.Unknown : Effect.None,
            ("call" or "callvirt" or "newobj" or "ldftn" or "ldvirtftn", MethodBase inner) =>
                objects.Doubted(Judge(inner, objects.IsOnNew(inner), depth + 1), inner),
            _ => Effect.None,
        });
        return effect == Effect.Changes && depth >= DeepestChange ? Effect.Unknown : effect;
    }

    /// <summary>Tells the objects of a method apart by their types. Those of a type are new if it makes one, and gets none from anywhere else.</summary>
    private sealed class Objects
    {
        private readonly List<Type> _made = [], _given;
        private readonly Type? _own;

        public Objects(MethodBase method, Instruction[] code, bool isOnNew)
        {
            _given = [.. method.GetParameters().Select(parameter => parameter.ParameterType)];
            _given.AddRange(code.Where(each => Begins(each.Name, "ld")).Select(each => each.Operand).OfType<FieldInfo>().Select(each => each.FieldType));
            SharesPlaces = _given.Exists(type => type.IsArray || type.IsByRef) || Array.Exists(code, each => each.Name is "ldflda" or "ldsflda" or "ldelema");
            if (isOnNew) _own = method.DeclaringType;
            else if (!method.IsStatic) _given.Add(method.DeclaringType!);
            foreach (var called in code.Select(each => each.Operand).OfType<MethodBase>())
            {
                if (called is not MethodInfo { ReturnType: var result }) _made.Add(called.DeclaringType!);
                else if (called.Name is "GetEnumerator" or "ToList" or "ToHashSet" or "ToDictionary") _made.Add(result);
                else if (called.DeclaringType != result || !Members.IsOfFramework(result)) _given.Add(result);
            }
        }

        /// <summary>An element or a reference that it assigns may be seen by others.</summary>
        public bool SharesPlaces { get; }

        public bool AreNew(Type type) => type.IsAssignableFrom(_own) || ((type.IsValueType || _made.Exists(type.IsAssignableFrom))
            && !_given.Exists(given => type.IsAssignableFrom(given.IsByRef ? given.GetElementType() : given)));

        /// <summary>Where the method has both new and given objects of a type, nobody knows which one it changes.</summary>
        public Effect Doubted(Effect effect, MemberInfo member) =>
            effect == Effect.Changes && _made.Exists(member.DeclaringType!.IsAssignableFrom) && !AreNew(member.DeclaringType) ? Effect.Unknown : effect;

        public bool IsOnNew(MethodBase called) => !called.IsStatic && (called is not MethodInfo method || AreNew(method.DeclaringType!)
            || (method.Name == "Dispose" && AreNew(typeof(IEnumerator)))
            || Array.Exists(method.ReturnParameter.GetRequiredCustomModifiers(), mark => mark.Name == nameof(IsExternalInit)));
    }
}
