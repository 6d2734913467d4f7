using System.Collections.Immutable;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Residency;
using Harper.Core.Schema;
using Harper.Core.Search;
using Harper.Core.Values;
using static Harper.Core.Search.SearchCondition;

namespace Harper.Core.Routing;

/// <summary>The nodes on which all records lie that match a condition, because it fixes what decides their place. A search needs no other node.</summary>
/// <param name="Shares">Each record has at least so many copies among the nodes of one of these.</param>
/// <param name="IsCertain">False: a list with the sought value would match too, and any node may just have got one.</param>
internal sealed record SoughtPlace(ImmutableArray<(ImmutableArray<NodeName> Nodes, int Copies)> Shares, bool IsCertain)
{
    private static readonly RecordKey[] Samples = [.. Enumerable.Range(0, 16).Select(number => KeyCodec.FromNumber(number))];

    public ImmutableHashSet<NodeName> Nodes { get; } = [.. Shares.SelectMany(share => share.Nodes)];

    /// <summary>False: a record may match both before and after a change that gives it other holders.</summary>
    public bool HasOneValue { get; private init; }

    /// <summary>Null: the records may lie anywhere.</summary>
    /// <param name="listHolders">See <see cref="DecidingLists"/>.</param>
    public static SoughtPlace? Of(Layout layout, TableDefinition table, SearchCondition? condition, IEnumerable<NodeName> listHolders)
    {
        return layout.Wished > 0 || layout.IsEverywhere ? null : PlaceOf(condition);

        SoughtPlace? PlaceOf(SearchCondition? part) => part switch
        {
            And all => all.Parts.Select(PlaceOf).OfType<SoughtPlace>().MinBy(place => place.Nodes.Count),
            Or any when any.Parts.Select(PlaceOf).OfType<SoughtPlace>().ToList() is var places && places.Count == any.Parts.Length =>
                new([.. places.SelectMany(place => place.Shares)], places.TrueForAll(place => place.IsCertain)),
            Comparison { Path: [var name] } test when name == (layout.Rule.By ?? table.PrimaryKey) => Of(layout, table, test, name, listHolders),
            _ => null,
        };
    }

    /// <summary>How many copies a record has that no place takes.</summary>
    public static double UsualCopies(Layout layout)
    {
        var holders = new int[layout.Nodes.Length];
        return Math.Max(1, Samples.Average(key => layout.HoldersOf(key, EncodedRecord.Empty, holders)));
    }

    public bool IsCoveredBy(IEnumerable<NodeName> there) => Shares.All(share => share.Nodes.Except(there).Count() < share.Copies);

    private static SoughtPlace? Of(Layout layout, TableDefinition table, Comparison test, string name, IEnumerable<NodeName> listHolders)
    {
        var isEqual = test.Comparator == Comparator.Equals || (test.Comparator == Comparator.Between && test.High!.Value.SequenceEqual(test.Operand.Value));
        var isPrefix = test.Comparator == Comparator.StartsWith && test.Operand.Class == ValueClass.Text
            && !test.Operand.Text.ContainsAnyInRange((byte)0, (byte)0x1F);
        if (!isEqual && !isPrefix) return null;
        var shares = ImmutableArray.CreateBuilder<(ImmutableArray<NodeName>, int)>();
        foreach (var form in test.Operand.Others.Concat(test.High?.Others ?? []).Prepend(test.Operand))
        {
            if (form.Class is ValueClass.Null or ValueClass.Other || form.IndexKey is not { } value || form.Value.Length > RecordKey.MaxBytes / 2) return null;
            if (!layout.Rule.TryFindPlace(value, isPrefix, out var placement)) return null;
            if ((placement is not null ? Named(layout, placement) : isPrefix ? null : Drawn(layout, name, form)) is not { } share) return null;
            shares.Add(share);
        }

        var findsLists = layout.Rule.By is not null && !test.IsWhole;
        foreach (var holder in listHolders.Where(holder => findsLists && layout.IndexOf(holder) >= 0)) shares.Add(([holder], 1));
        return new(shares.ToImmutable(), !findsLists || !DecidingLists.MayBeWritten(table, name)) { HasOneValue = isEqual && shares.Count == 1 };
    }

    /// <summary>Records of one value that no place takes lie together.</summary>
    private static (ImmutableArray<NodeName>, int)? Drawn(Layout layout, string name, SearchOperand value)
    {
        var holders = new int[layout.Nodes.Length];
        var count = layout.HoldersOf(new RecordKey(value.IndexKey), new EncodedRecord(new Shape([name]), value.Value.ToArray()), holders);
        return count == 0 ? null : ([.. holders.Take(count).Select(holder => layout.Nodes[holder].Name)], count);
    }

    /// <summary>Null: nodes from outside may stand in.</summary>
    private static (ImmutableArray<NodeName>, int)? Named(Layout layout, Placement placement)
    {
        ImmutableArray<NodeName> inside = [.. layout.Nodes.Where(IsInside).Select(node => node.Name)];
        var copies = placement.Copies ?? (placement.Shard is null ? placement.Nodes.Length : inside.Length + layout.Lost.Count(IsInside));
        return inside.IsEmpty || (copies > inside.Length && !layout.IsStrict) ? null : (inside, Math.Min(copies, inside.Length));

        bool IsInside(LayoutNode node) => placement.Shard is { } shard ? node.Shard == shard : placement.Nodes.Contains(node.Name);
    }
}
