using System.Collections.Frozen;

namespace Harper.Core.Wire.Records;

/// <summary>
/// Names that every JavaScript object has already. An original refuses them as attribute names from its clients. When one arrives from a peer, the original
/// stops taking in the database, or holds a row that it can neither read nor update. So such an attribute gets a marked name on its way to an original, and its
/// own name again when it comes back. Leaving the attribute out would lose it everywhere, because an original writes whole rows.
/// </summary>
public static class PrototypeNames
{
    private const char Mark = '~';

    private static readonly FrozenSet<string> Names = new[]
    {
        "constructor", "hasOwnProperty", "isPrototypeOf", "propertyIsEnumerable", "toLocaleString", "toString", "valueOf", "__proto__", "__defineGetter__", "__defineSetter__", "__lookupGetter__",
        "__lookupSetter__",
    }.ToFrozenSet(StringComparer.Ordinal);

    public static IEnumerable<string> All => Names;

    /// <summary>
    /// Returns the attribute's name on an original. A name that looks marked already gets one more mark, so that every name can be turned back.
    /// </summary>
    public static string ThereOf(string name) => Names.Contains(name) || IsMarked(name) ? Mark + name : name;

    /// <summary>Returns the name that an attribute of an original has here.</summary>
    public static string HereOf(string name) => IsMarked(name) ? name[1..] : name;

    private static bool IsMarked(string name) => name.Length > 0 && name[0] == Mark && Names.Contains(name.TrimStart(Mark));
}
