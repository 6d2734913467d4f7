using System.Collections.Immutable;
using System.Globalization;
using System.Text;
using System.Text.Json;
using Harper.Core.Identity;
using Harper.Core.Membership;
using Harper.Core.Operations;
using Harper.Core.Values;

namespace Harper.Core.Residency;

/// <summary>Where a record shall lie: on so many nodes, on named ones or those of a shard, or on so many of these. With nothing given: on every node.</summary>
public sealed class Placement
{
    /// <summary>The hidden attribute that carries the placement which a write asked for. So the wish replicates and merges like any value.</summary>
    public const string Attribute = Shape.HoldersAttribute;

    public const int MaxCopies = 10_000, MaxShard = 65_535;

    public static readonly Placement Everywhere = new();

    /// <summary>No node has this shard.</summary>
    internal static readonly Placement Nowhere = new() { Shard = -1, IsStrict = true };

    public int? Copies { get; init; }

    public ImmutableArray<NodeName> Nodes { get; init; } = [];

    public int? Shard { get; init; }

    public bool IsEverywhere => Copies is null && Nodes.IsEmpty && Shard is null;

    /// <summary>No other node stands in for those that are named.</summary>
    internal bool IsStrict { get; init; }

    internal bool NamesNodes => Shard is not null || !Nodes.IsEmpty;

    /// <summary>Whether the node may have a record of this placement in its files.</summary>
    internal bool Admits(NodeName node, int? shard) => !IsStrict || !NamesNodes || (Shard is null ? Nodes.Contains(node) : Shard == shard);

    /// <summary>The nodes, in words.</summary>
    internal string Where => this == Nowhere ? "of a rule that cannot be read" : Shard is { } shard ? $"shard {shard}"
        : Nodes.IsEmpty ? "any node" : string.Join(", ", Nodes);

    /// <summary>The fewest copies that a record so placed may have.</summary>
    internal int Fewest => IsEverywhere ? MaxCopies : Copies ?? Math.Max(1, Nodes.Length);

    /// <summary><c>replicateTo</c> counts the copies beside the first. As in the original, 0 sets no limit.</summary>
    public static Placement ReplicatedTo(int others) => others == 0 ? Everywhere : new Placement { Copies = Math.Min(others, MaxCopies) + 1 };

    /// <summary>The placement that a write left in a record; null: none.</summary>
    public static Placement? WishedBy(in EncodedRecord record)
    {
        if (!record.Shape.NamesHolders || !RecordReader.TryFind(record, Attribute, out var value)) return null;
        var reader = new ValueReader(value);
        if (reader.Kind != ValueKind.Text || Encoding.UTF8.GetString(reader.ReadText()).Split(';') is not [var copies, var shard, var nodes]) return null;
        return new Placement
        {
            Copies = Number(copies) is > 0 and var count ? count : null,
            Shard = Number(shard),
            Nodes = [.. nodes.Split(',', StringSplitOptions.RemoveEmptyEntries).Select(name => new NodeName(name))],
        };

        static int? Number(string text) => int.TryParse(text, CultureInfo.InvariantCulture, out var number) ? number : null;
    }

    /// <summary>The record as readers see it, without the hidden attribute.</summary>
    public static EncodedRecord Hide(in EncodedRecord record, ShapeCache? shapes = null) =>
        record.Shape.NamesHolders ? RecordBuilder.Without(record, Attribute, shapes ?? new ShapeCache(1)) : record;

    /// <exception cref="OperationError">400: the value is no list of names.</exception>
    public static ImmutableArray<NodeName> ReadNodes(JsonElement list, string name) =>
        list.ValueKind == JsonValueKind.Array && list.GetArrayLength() <= MaxCopies
        && list.EnumerateArray().All(node => node.ValueKind == JsonValueKind.String && PeerAddress.IsNodeName(node.GetString()!))
            ? [.. list.EnumerateArray().Select(node => new NodeName(node.GetString()!)).Distinct()]
            : throw OperationError.Bad($"'{name}' must be a list of names of nodes");

    /// <exception cref="OperationError">400: the value is no whole number within the bounds.</exception>
    public static int ReadNumber(JsonElement value, string name, int least, int most) =>
        value.ValueKind == JsonValueKind.Number && value.TryGetDouble(out var number) && double.IsInteger(number) && number >= least && number <= most
            ? (int)number
            : throw OperationError.Bad($"'{name}' must be a whole number from {least} to {most}");

    /// <summary>A record with the hidden attribute alone, to be laid over a written one.</summary>
    internal EncodedRecord ToRecord(ShapeCache shapes)
    {
        var record = new RecordBuilder(shapes);
        record.SetText(Attribute, string.Create(CultureInfo.InvariantCulture, $"{Copies};{Shard};{string.Join(',', Nodes)}"));
        return record.Build();
    }
}
