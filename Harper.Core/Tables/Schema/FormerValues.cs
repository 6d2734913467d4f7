using System.Collections.Immutable;
using Harper.Core.Records;

namespace Harper.Core.Schema;

/// <summary>
/// The attributes of a table that may have values of a former type, which queries compare in their <see cref="DeclaredForm"/>. For an ID these are numbers.
/// An ID may always be one, so queries seek it as a text and as a number.
/// </summary>
/// <param name="Here">Some row of this node may have one.</param>
/// <param name="Seen">Those of them in which one was seen.</param>
/// <param name="OnPeers">The table is spread, and the share of another node may have one.</param>
/// <param name="IsUnsearched">An earlier version has stored the rows, and they have not all been looked at since.</param>
internal sealed record FormerValues(ImmutableSortedSet<string> Here, ImmutableSortedSet<string> Seen, ImmutableSortedSet<string> OnPeers, bool IsUnsearched)
{
    public static readonly ImmutableSortedSet<string> NoNames = ImmutableSortedSet.Create<string>(StringComparer.Ordinal);

    public static readonly FormerValues None = new(NoNames, NoNames, NoNames, false);

    public bool IsEmpty => Here.IsEmpty && OnPeers.IsEmpty && !AreAllInDoubt;

    private static bool AreAllInDoubt => Threshold.AttributesInDoubt.Detours(1) > 0;

    /// <summary>The attributes in which old values were seen that should be updated. Keys without a checked type may have both forms for good.</summary>
    public static IEnumerable<string> ToUpdate(TableDefinition table) =>
        table.Former.Seen.Where(name => TypeOf(table, name) is not null && (name != table.PrimaryKey || table.KeyType is not null));

    public static bool NeedLook(TableDefinition table) =>
        table.Former is { IsUnsearched: true } || table.Former.Here.Count > table.Former.Seen.Count || ToUpdate(table).Any();

    /// <summary>The declared type to which an attribute's values may have to be converted; null: none has to.</summary>
    public static FieldType? TypeOf(TableDefinition table, string attribute) => InDoubt(table, attribute) is { Name: not "ID" } type ? type : null;

    public static bool MayHoldUnconverted(TableDefinition table, string attribute) => InDoubt(table, attribute) is not null;

    public static bool MayHaveNumberIds(TableDefinition table, string attribute) => InDoubt(table, attribute) is { Name: "ID" };

    public static ImmutableSortedSet<string> ReadNames(ref StoredReader from)
    {
        var names = NoNames;
        for (var left = from.Count(); left > 0; left--) names = names.Add(from.Text());
        return names;
    }

    public static void Write(StoredWriter to, ImmutableSortedSet<string> names)
    {
        to.Number(names.Count);
        foreach (var name in names) to.Text(name);
    }

    public static FormerValues Read(ReadOnlyMemory<byte> stored)
    {
        var from = new StoredReader(stored);
        return new FormerValues(ReadNames(ref from), ReadNames(ref from), ReadNames(ref from), from.Byte() != 0);
    }

    public void Write(StoredWriter to)
    {
        foreach (var names in (ImmutableSortedSet<string>[])[Here, Seen, OnPeers]) Write(to, names);
        to.Byte(IsUnsearched ? (byte)1 : (byte)0);
    }

    public bool IsSame(FormerValues other) =>
        IsUnsearched == other.IsUnsearched && Here.SetEquals(other.Here) && Seen.SetEquals(other.Seen) && OnPeers.SetEquals(other.OnPeers);

    /// <summary>The declared type of an attribute that may have such values; null: it has none.</summary>
    private static FieldType? InDoubt(TableDefinition table, string attribute) =>
        table.Former.Here.Contains(attribute) || table.Former.OnPeers.Contains(attribute) || AreAllInDoubt
            ? StoredTypes.Of(table).ByName.GetValueOrDefault(attribute) : null;
}
