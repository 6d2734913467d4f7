using System.Collections.Immutable;
using Harper.Core.Identity;
using Harper.Core.Operations;
using Harper.Core.Schema;

namespace Harper.Core.Residency;

/// <summary>The place of some writes, with those of its nodes that answer, the fittest first.</summary>
internal sealed record WritePlace(TableName Table, Placement Placement, ImmutableArray<NodeName> Nodes);

/// <summary>Says which nodes take which writes of a request that names strict tables.</summary>
internal static class BorderParts
{
    /// <param name="places">For each write; null: any node may take it.</param>
    /// <param name="maySplit">The caller has not asked for one transaction.</param>
    /// <exception cref="OperationError">502: no node of a place answers. 400: the transaction crosses a border.</exception>
    public static List<WritePart> Of(WritePlace?[] places, NodeName self, bool maySplit)
    {
        var all = places.OfType<WritePlace>().Distinct<WritePlace>(ReferenceEqualityComparer.Instance).ToList();
        if (all.Find(place => place.Nodes.IsEmpty) is { } away)
        {
            throw new OperationError(502,
                $"No node of the strict place ({away.Placement.Where}) of '{away.Table}' answers, so nothing was written: 'residency_status' shows them");
        }

        var common = all.Count == 0 ? [self] : all[0].Nodes.RemoveAll(node => !all.TrueForAll(place => place.Nodes.Contains(node)));
        if (!common.IsEmpty) return [new WritePart([.. Enumerable.Range(0, places.Length)], common.Contains(self) ? [self] : common)];
        if (!maySplit)
        {
            throw OperationError.Bad(Exclusions.WordsOf(TableFeature.SeveralPlaces, name: string.Join("; ", all.Take(3).Select(Named))));
        }

        var parts = new Dictionary<WritePlace, WritePart>(ReferenceEqualityComparer.Instance);
        var here = new WritePart([], [self]);
        foreach (var place in all) parts[place] = place.Nodes.Contains(self) ? here : new WritePart([], place.Nodes);
        for (var i = 0; i < places.Length; i++) parts[places[i] ?? all[0]].Writes.Add(i);
        return [.. all.Select(place => parts[place]).Distinct<WritePart>(ReferenceEqualityComparer.Instance)];

        static string Named(WritePlace place) => $"'{place.Table}' on {place.Placement.Where}";
    }
}
