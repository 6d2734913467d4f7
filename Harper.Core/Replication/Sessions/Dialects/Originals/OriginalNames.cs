using System.Collections.Immutable;
using Harper.Core.Values;
using Harper.Core.Wire.Control;
using Harper.Core.Wire.Data;
using Harper.Core.Wire.Records;

namespace Harper.Core.Sessions;

/// <summary>Some attributes have another name on an original (<see cref="PrototypeNames"/>). This class gives them their own names back.</summary>
internal static class OriginalNames
{
    public static ImmutableArray<ReceivedTransaction> Here(ImmutableArray<ReceivedTransaction> transactions)
    {
        for (var i = 0; i < transactions.Length; i++)
        {
            if (!transactions[i].Changes.Any(IsRenamed)) continue;
            transactions = transactions.SetItem(i, transactions[i] with { Changes = [.. transactions[i].Changes.Select(Here)] });
        }

        return transactions;
    }

    public static ImmutableArray<AnnouncedTable> Here(ImmutableArray<AnnouncedTable> tables) => tables.IsDefaultOrEmpty ? tables : [.. tables.Select(table => table with { Attributes = Here(table.Attributes) })];

    public static ImmutableArray<AnnouncedAttribute> Here(ImmutableArray<AnnouncedAttribute> attributes) =>
        attributes.IsDefaultOrEmpty ? attributes : [.. attributes.Select(attribute => attribute with { Name = PrototypeNames.HereOf(attribute.Name) })];

    private static bool IsRenamed(ReceivedChange received) => received.Change.Value.Shape is { } shape && !ReferenceEquals(shape, shape.FromOriginals);

    private static ReceivedChange Here(ReceivedChange received) =>
        IsRenamed(received) ? received with { Change = received.Change with { Value = new EncodedRecord(received.Change.Value.Shape.FromOriginals, received.Change.Value.Values) } } : received;
}
