using System.Buffers;
using System.Collections.Immutable;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Records;
using Harper.Core.Residency;
using Harper.Core.Values;

namespace Harper.Core.Routing;

/// <param name="Life">See <see cref="HolderNode.Life"/>.</param>
internal sealed record LayoutNode(NodeName Name, int? Shard, string Life);

/// <summary>
/// All that decides where the records of a routed table lie. Nodes with the same id choose the same holders, and these are the ones that
/// <see cref="HolderMap"/> chooses, so that no record moves when a table becomes routed.
/// </summary>
internal sealed class Layout : IEquatable<Layout>
{
    private const int MostOnStack = 256;

    /// <summary>Every report of every peer repeats the layout, so the last one that was read is kept.</summary>
    private static volatile Layout? _lastRead;

    private readonly ulong[] _hashes;
    private readonly Dictionary<NodeName, int> _indexes = [];
    private readonly Placement _otherwise;

    /// <param name="configuredCopies">For records about which the rule says nothing; 0: one on every node.</param>
    public Layout(
        ResidencyRule rule, int configuredCopies, IEnumerable<LayoutNode> nodes, IEnumerable<LayoutNode>? lost = null, int wished = 0,
        bool isEverywhere = false)
    {
        (Rule, IsEverywhere) = (isEverywhere ? ResidencyRule.Unset : rule, isEverywhere);
        ConfiguredCopies = isEverywhere || rule.Otherwise is not null ? 0 : configuredCopies;
        Wished = isEverywhere || rule.IsStrict ? 0 : wished;
        Nodes = [.. nodes.OrderBy(node => node.Name.Value, StringComparer.Ordinal)];
        Lost = [.. (lost ?? []).Select(node => node with { Life = "" }).OrderBy(node => node.Name.Value, StringComparer.Ordinal)];
        _otherwise = Rule.Otherwise ?? (ConfiguredCopies > 0 ? new Placement { Copies = ConfiguredCopies } : Placement.Everywhere);
        _hashes = [.. Nodes.Select(node => StableHash.Of(node.Name.Value))];
        foreach (var node in Nodes)
            if (!_indexes.TryAdd(node.Name, _indexes.Count)) throw new InvalidDataException($"A layout names {node.Name} twice.");
        Bytes = Write();
        Id = StableHash.Of(Bytes.Span) | 1;
    }

    /// <summary>Never 0.</summary>
    public ulong Id { get; }

    public ResidencyRule Rule { get; }

    public int ConfiguredCopies { get; }

    /// <summary>The nodes that have a share, by name.</summary>
    public ImmutableArray<LayoutNode> Nodes { get; }

    /// <summary>Members whose share the others have taken over. They still count for the number of copies in their shard.</summary>
    public ImmutableArray<LayoutNode> Lost { get; }

    /// <summary>The fewest copies that a write has wished for; 0: no write has had a wish, and wishes are not looked at.</summary>
    public int Wished { get; }

    /// <summary>The layout of a table that stops being routed: every node holds every row.</summary>
    public bool IsEverywhere { get; }

    /// <summary>The key alone does not give the holders.</summary>
    public bool IsScattered => Rule.By is not null || Wished > 0;

    public bool IsStrict => Rule.IsStrict;

    /// <summary>The form in which the layout is stored and sent.</summary>
    public ReadOnlyMemory<byte> Bytes { get; }

    /// <summary>Why some records cannot lie as the rule asks.</summary>
    public IEnumerable<string> Problems => Placements.Select(ProblemOf).OfType<string>().Distinct();

    private IEnumerable<Placement> Placements => Rule.Places.Prepend(_otherwise);

    /// <exception cref="InvalidDataException">The bytes are no layout.</exception>
    public static Layout Read(ReadOnlyMemory<byte> bytes)
    {
        if (_lastRead is { } last && last.Bytes.Span.SequenceEqual(bytes.Span)) return last;
        var from = new StoredReader(bytes);
        var (rule, copies, wished, isEverywhere) = (ResidencyRule.Parse(from.Text()), from.Number(), from.Number(), from.Byte() != 0);
        return _lastRead = new Layout(rule, copies, ReadNodes(ref from), ReadNodes(ref from), wished, isEverywhere);
    }

    /// <summary>-1: the node has no share.</summary>
    public int IndexOf(NodeName node) => _indexes.GetValueOrDefault(node, -1);

    /// <summary>Whether the node has a share, or is lost.</summary>
    public bool Names(NodeName node) => IndexOf(node) >= 0 || Lost.Any(lost => lost.Name == node);

    public bool Has(NodeName node, string life) => IndexOf(node) is >= 0 and var index && Nodes[index].Life == life;

    /// <summary>Whether every node holds the row, because the contents of blobs are not handed over with it.</summary>
    public bool IsPinned(Row row) => IsPinned(row.Value);

    /// <summary>The nodes that may hold the key, the likeliest first: in a scattered table, all.</summary>
    public ImmutableArray<NodeName> HoldersOf(RecordKey key)
    {
        var indexes = Nodes.Length <= MostOnStack ? stackalloc int[Nodes.Length] : new int[Nodes.Length];
        return NamesOf(indexes[..(IsScattered ? Draw(Placement.Everywhere, StableHash.Of(key.Span), indexes) : HoldersOf(key, null, indexes))]);
    }

    /// <summary>The holders of a row, the first by lot in front. In a scattered table a row without values has none.</summary>
    public ImmutableArray<NodeName> HoldersOf(RecordKey key, Row? row)
    {
        var indexes = Nodes.Length <= MostOnStack ? stackalloc int[Nodes.Length] : new int[Nodes.Length];
        return NamesOf(indexes[..HoldersOf(key, row, indexes)]);
    }

    /// <param name="into">Takes the indexes of the holders in <see cref="Nodes"/>, and has room for all.</param>
    /// <returns>The number of holders.</returns>
    public int HoldersOf(RecordKey key, Row? row, Span<int> into) =>
        IsStrict && row is { Alive: false } && Border.PlaceOf(Rule, key, row, out _) is null ? 0
        : row is { HasValues: true } ? HoldersOf(key, IsScattered ? Counter.Visible(row) : row.Value, into)
        : IsScattered ? 0
        : HoldersOf(key, EncodedRecord.Empty, into);

    /// <inheritdoc cref="HoldersOf(RecordKey, Row, Span{int})"/>
    public int HoldersOf(RecordKey key, in EncodedRecord value, Span<int> into)
    {
        if (IsPinned(value)) return Draw(Placement.Everywhere, StableHash.Of(key.Span), into);

        // A wish for fewer copies than the layout knows of waits for the next layout, or readers would take too few answers for complete.
        if (Wished > 0 && Placement.WishedBy(value) is { } wish) return Draw(wish, StableHash.Of(key.Span), into, Wished);
        return Draw(Rule.TryPlace(key, value, out var placement, out var seed) ? placement ?? _otherwise : Placement.Everywhere, seed, into);
    }

    /// <summary>Differs for two forms of a row that have other holders, or the same ones in another order.</summary>
    public ulong HashOfHolders(RecordKey key, Row? row)
    {
        var indexes = Nodes.Length <= MostOnStack ? stackalloc int[Nodes.Length] : new int[Nodes.Length];
        var hash = 0UL;
        foreach (var index in indexes[..HoldersOf(key, row, indexes)]) hash = StableHash.Mix(hash ^ _hashes[index]);
        return hash;
    }

    public bool Holds(NodeName node, RecordKey key, Row? row)
    {
        var indexes = Nodes.Length <= MostOnStack ? stackalloc int[Nodes.Length] : new int[Nodes.Length];
        return IndexOf(node) is >= 0 and var index && indexes[..HoldersOf(key, row, indexes)].Contains(index);
    }

    /// <summary>The most copies that a place of this node has, and at least one.</summary>
    public int CopiesIn(NodeName node, int? shard) => Rule.Placements.Where(placement => placement.Admits(node, shard)).Select(CopiesOf).Append(1).Max();

    /// <summary>Whether every record that there could be has a holder among these nodes.</summary>
    public bool IsCoveredBy(Func<LayoutNode, bool> isThere)
    {
        var missing = Nodes.RemoveAll(node => isThere(node));
        if (missing.IsEmpty) return true;
        return (Wished == 0 || missing.Length < Wished) && Placements.All(placement =>
        {
            var (wanted, named) = (CopiesOf(placement), Nodes.Count(node => IsNamed(node, placement)));
            var namedMissing = missing.Count(node => IsNamed(node, placement));

            // The records of a place without nodes are on none of them.
            return wanted == 0 || (wanted <= named ? namedMissing < wanted : namedMissing < named || missing.Length < wanted);
        });
    }

    /// <summary>Whether a replica was restored, repaired or rolled back. A layout does not show that of its lost nodes.</summary>
    public bool HasNewIncarnationSince(Layout earlier) => earlier.Nodes.Any(node => IndexOf(node.Name) >= 0 && !Has(node.Name, node.Life));

    public bool Equals(Layout? other) => Id == other?.Id;

    public override bool Equals(object? obj) => Equals(obj as Layout);

    public override int GetHashCode() => Id.GetHashCode();

    public override string ToString() => $"{Id:x16}";

    private static bool IsNamed(LayoutNode node, Placement placement) =>
        placement.Shard is { } shard ? node.Shard == shard : placement.Nodes.IsEmpty || placement.Nodes.Contains(node.Name);

    private static LayoutNode[] ReadNodes(ref StoredReader from)
    {
        var nodes = new LayoutNode[from.Count()];
        for (var i = 0; i < nodes.Length; i++) nodes[i] = new(new NodeName(from.Text()), from.Number() is > 0 and var shard ? shard - 1 : null, from.Text());
        return nodes;
    }

    private bool IsPinned(in EncodedRecord value) => !IsStrict && BlobValue.Files(value) is not null;

    private ImmutableArray<NodeName> NamesOf(ReadOnlySpan<int> indexes)
    {
        var names = ImmutableArray.CreateBuilder<NodeName>(indexes.Length);
        foreach (var index in indexes) names.Add(Nodes[index].Name);
        return names.MoveToImmutable();
    }

    /// <summary>How many copies the placement asks for; 0: it names a shard that no node has.</summary>
    private int AskedBy(Placement placement)
    {
        if (placement.Shard is null) return placement.Copies ?? (placement.Nodes.IsEmpty ? Nodes.Length : placement.Nodes.Length);
        var named = NamedAmong(Nodes, placement) + NamedAmong(Lost, placement);
        return named == 0 ? 0 : placement.Copies ?? named;
    }

    /// <summary>Under a strict rule no other node stands in for one that the placement names.</summary>
    private int CopiesOf(Placement placement) =>
        IsStrict ? Math.Min(AskedBy(placement), NamedAmong(Nodes, placement))
        : AskedBy(placement) is > 0 and var asked ? Math.Min(asked, Nodes.Length)
        : Nodes.Length;

    private static int NamedAmong(ImmutableArray<LayoutNode> nodes, Placement placement)
    {
        var count = 0;
        foreach (var node in nodes) count += IsNamed(node, placement) ? 1 : 0;
        return count;
    }

    private string? ProblemOf(Placement placement)
    {
        var (asked, held) = (AskedBy(placement), CopiesOf(placement));
        if (asked == 0 && placement.Shard is { } shard)
            return $"Shard {shard} is not defined, so its records {(IsStrict ? "have no holder" : "stay on every node")}: give a node that 'replication.shard'";
        if (held < asked) return $"{asked} copies are asked for, but only {held} can be held: add a node{(IsStrict ? " in that place" : "")}, or ask for fewer";
        var stranger = placement.Nodes.FirstOrDefault(name => !Names(name));
        return stranger == default ? null : $"{stranger} is named as a holder but cannot be one{(IsStrict ? "" : ", so another node stands in")}";
    }

    /// <summary>Keeps the best lots in order while it goes through the nodes once.</summary>
    private int Draw(Placement placement, ulong seed, Span<int> into, int atLeast = 0)
    {
        var wanted = Math.Max(CopiesOf(placement), Math.Min(atLeast, Nodes.Length));
        var lots = wanted <= MostOnStack ? stackalloc UInt128[wanted] : new UInt128[wanted];
        for (var index = 0; index < _hashes.Length; index++)
        {
            var lot = new UInt128(IsNamed(Nodes[index], placement) ? 1UL : 0, StableHash.Mix(seed ^ _hashes[index]));
            var at = Math.Min(index, wanted);
            for (; at > 0 && lots[at - 1] < lot; at--)
                if (at < wanted) (lots[at], into[at]) = (lots[at - 1], into[at - 1]);
            if (at < wanted) (lots[at], into[at]) = (lot, index);
        }

        return wanted;
    }

    private ReadOnlyMemory<byte> Write()
    {
        var bytes = new ArrayBufferWriter<byte>();
        var to = new StoredWriter(bytes);
        to.Text(Rule.Json);
        to.Number(ConfiguredCopies);
        to.Number(Wished);
        to.Byte(IsEverywhere ? (byte)1 : (byte)0);
        foreach (var nodes in new[] { Nodes, Lost })
        {
            to.Number(nodes.Length);
            foreach (var node in nodes)
            {
                to.Text(node.Name.Value);
                to.Number(node.Shard + 1 ?? 0);
                to.Text(node.Life);
            }
        }

        return bytes.WrittenMemory;
    }
}
