using System.Collections.Immutable;
using Harper.Core.Keys;
using Harper.Core.Reading;
using Harper.Core.Schema;

namespace Harper.Core.Search;

/// <summary>A way to find the records of a search. It gives all records that match, and perhaps others, which the plan's filter removes.</summary>
public abstract record AccessPath
{
    private AccessPath()
    {
    }

    /// <summary>One record by its key.</summary>
    public sealed record ByKey(RecordKey Key) : AccessPath
    {
        /// <summary>Other keys under which the record may be stored.</summary>
        public ImmutableArray<RecordKey> Others { get; init; } = [];
    }

    /// <summary>A range of the table, in key order.</summary>
    public sealed record KeyScan(IndexRange Range) : AccessPath;

    /// <summary>A range of an index, in value order and then key order.</summary>
    public sealed record IndexScan(AttributeDefinition Attribute, IndexRange Range) : AccessPath;

    /// <summary>All records in the order of an attribute: first those in its index, then those without a value for it.</summary>
    public sealed record Ordered(AttributeDefinition Attribute) : AccessPath
    {
        /// <summary>Records without a value are left out.</summary>
        internal bool OnlyValues { get; init; }
    }

    /// <summary>The records that have a vector, the nearest first.</summary>
    internal sealed record Nearest(Vectors.NearSearch Search, Vectors.Sketches Sketches, Vectors.SketchedTarget Target) : AccessPath;

    /// <summary>The records that the replicas of a spread table find in their own indexes.</summary>
    /// <param name="IsOrder">They come in the order that the search wants or prefers.</param>
    /// <param name="Ordinary">Takes over when the scan meets an obstacle.</param>
    /// <param name="Unordered">Takes over when only the order of the scan is in doubt.</param>
    internal sealed record Merged(MergedScan Scan, bool IsOrder, SearchPlan Ordinary, SearchPlan Unordered) : AccessPath;

    /// <summary>The owners of the related records that a plan for the other table finds.</summary>
    public sealed record Joined(RelatedTable Table, SearchPlan Related) : AccessPath;

    /// <summary>The records of some stretches in the order of their entries. No record has two entries in them.</summary>
    internal sealed record Entries(TableStore Store, ImmutableArray<Stretch> Parts) : AccessPath
    {
        /// <summary>Records are made from their entries; null: they are read.</summary>
        public IndexCover? Cover { get; init; }

        /// <summary>The same entries in the order in which they are read; null: that of the parts.</summary>
        public IEnumerable<Stretch>? Sequence { get; init; }

        /// <summary>A record with an entry may have expired.</summary>
        public bool MayExpire { get; init; } = true;

        /// <summary>The stretch has one entry for each record of the table, so a place in it can be reached from either end.</summary>
        public bool IsWhole { get; init; }

        /// <summary>The stretches hold the records that do not match, which a count takes off those of the table.</summary>
        public bool IsComplement { get; init; }
    }

    /// <summary>The records that all of the sources name, in the order of their keys.</summary>
    internal sealed record Gathered(TableStore Store, ImmutableArray<KeySource> Sources) : AccessPath;

    /// <summary>The same scan in each of <see cref="IReadView.LayersOf"/>, merged in its order.</summary>
    internal sealed record Layered(Entries[] Layers, OrderedIndexScan Scan) : AccessPath;

    /// <summary>The records under some sorted keys.</summary>
    /// <param name="Text">How the keys were found.</param>
    internal sealed record Listed(KeyList Keys, string Text) : AccessPath;

    /// <summary>Several paths, one after the other. A record that an earlier branch gave is not given again.</summary>
    public sealed record Union(ImmutableArray<(AccessPath Path, SearchCondition Condition)> Branches) : AccessPath;
}

/// <summary>How a search is answered.</summary>
/// <param name="Filter">The condition that each record of the path is checked with; null: all of them match.</param>
/// <param name="Descending">Walk the path backwards.</param>
/// <param name="SortInMemory">The order in which the records must be sorted; empty: the path gives the wanted order.</param>
public sealed record SearchPlan(
    TableDefinition Table, AccessPath Path, SearchCondition? Filter, bool Descending, ImmutableArray<SortTerm> SortInMemory)
{
    /// <summary>Null: no index gives an order that the search asked for.</summary>
    internal WantedOrder? Order { get; init; }

    /// <inheritdoc cref="IndexRange.TurnsTies"/>
    internal bool TurnsTies { get; init; }

    internal ScanWatch? Watch { get; init; }

    /// <summary>Gives the records that follow those of this plan.</summary>
    internal SearchPlan? Then { get; init; }

    /// <summary>Gives the same answer, once this plan has read so many records that its early end has turned out to be a bad guess.</summary>
    internal (long Records, SearchPlan Plan)? WayOut { get; init; }

    /// <summary>Gives the same answer without a sort, if that of this plan needs too much memory.</summary>
    internal SearchPlan? WhenFull { get; init; }

    /// <summary>Learns what a better plan needs to know. The search runs it and plans anew.</summary>
    internal IEnumerable<bool>? Survey { get; init; }

    /// <summary>A survey was begun for later searches, which this one does not wait for.</summary>
    internal bool HasBegunSurvey { get; init; }

    /// <summary>How many records are expected to match; null: the plan needed no estimate.</summary>
    internal double? Estimate { get; init; }

    /// <summary>The plan is one plain scan of a range of keys.</summary>
    internal bool IsTableScan => this is { Path: AccessPath.KeyScan, SortInMemory.IsEmpty: true, Descending: false, Then: null, WayOut: null, Survey: null };
}
