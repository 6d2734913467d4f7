using System.Collections.Immutable;
using System.Globalization;
using System.Text.Json;
using Harper.Core.Identity;
using Harper.Core.Membership;
using Harper.Core.Operations;
using Harper.Core.Values;

namespace Harper.Core.Residency;

/// <summary>The <c>replicateTo</c> of one write (R-SHD-03, R-SHD-04): how many further nodes shall hold its records, or which.</summary>
/// <param name="Others">0 without names: every node.</param>
/// <param name="Named">The holders beside the node that takes the write; null: they are chosen by number.</param>
public sealed record HoldersWish(int Others, ImmutableArray<NodeName>? Named = null)
{
    private const string Field = "replicateTo";

    public bool IsEverywhere => Others == 0 && Named is null;

    /// <summary>Null: the operation has no such wish.</summary>
    public static HoldersWish? Parse(OperationFields fields) => fields.Element(Field) switch
    {
        null or { ValueKind: JsonValueKind.Null } => null,
        { ValueKind: JsonValueKind.Array } list => Of(Placement.ReadNodes(list, Field)),
        { ValueKind: JsonValueKind.Number } number => new HoldersWish(Placement.ReadNumber(number, Field, 0, Placement.MaxCopies)),
        { ValueKind: JsonValueKind.String } text when text.GetString() == "*" => new HoldersWish(0),
        _ => throw OperationError.Bad($"'{Field}' must be a number of further nodes, a list of their names, or '*' for all"),
    };

    /// <summary>Reads the nodes of an <c>X-Replicate-To</c> header; null: they cannot be read.</summary>
    public static HoldersWish? ParseHeader(string text)
    {
        if (text == "*") return new HoldersWish(0);
        if (int.TryParse(text, CultureInfo.InvariantCulture, out var others)) return others is >= 0 and <= Placement.MaxCopies ? new HoldersWish(others) : null;
        var names = text.Split(',', StringSplitOptions.TrimEntries);
        return Array.TrueForAll(names, PeerAddress.IsNodeName) ? Of([.. names.Distinct().Select(name => new NodeName(name))]) : null;
    }

    public Placement For(NodeName writer) => Named is { } named ? new Placement { Nodes = named.Remove(writer).Insert(0, writer) } : Placement.ReplicatedTo(Others);

    private static HoldersWish Of(ImmutableArray<NodeName> named) => new(named.Length, named);
}
