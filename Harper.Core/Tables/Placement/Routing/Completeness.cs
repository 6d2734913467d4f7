using Harper.Core.Identity;
using Harper.Core.Keys;

namespace Harper.Core.Routing;

/// <summary>
/// Tells whether the nodes that answered have all that was asked for: they must include a holder under each layout that any of them relies on. The asker's own
/// header is one of the answers.
/// </summary>
internal static class Completeness
{
    /// <param name="areAll">Every member has answered.</param>
    public static bool OfKey(RecordKey key, IReadOnlyCollection<RoutedHeader> answers, bool areAll) => Holds(answers, areAll, layout =>
        layout.IsScattered ? Covers(layout, answers)
        : layout.HoldersOf(key) is var holders
            && (holders.IsEmpty || answers.Any(answer => holders.Contains(answer.Node) && layout.Has(answer.Node, answer.Life))));

    /// <inheritdoc cref="OfKey"/>
    public static bool OfTable(IReadOnlyCollection<RoutedHeader> answers, bool areAll) => Holds(answers, areAll, layout => Covers(layout, answers));

    /// <summary>Whether answers that are incomplete can become complete without the members that are away, once the others agree on where rows lie.</summary>
    public static bool CanDoWithout(IReadOnlyCollection<NodeName> away, IEnumerable<RoutedHeader> answers) => away.Count == 0
        || (answers.SelectMany(answer => answer.Relied).ToList() is [_, ..] relied
            && relied.TrueForAll(layout => layout.IsCoveredBy(node => !away.Contains(node.Name))));

    private static bool Covers(Layout layout, IReadOnlyCollection<RoutedHeader> answers) =>
        layout.IsCoveredBy(node => answers.Any(answer => answer.Node == node.Name && answer.Life == node.Life));

    private static bool Holds(IReadOnlyCollection<RoutedHeader> answers, bool areAll, Func<Layout, bool> isMet)
    {
        Layout? met = null;
        foreach (var answer in answers)
        {
            // A node that has just heard of the table may not know any other member yet.
            if (answer.Relied.IsEmpty && !(areAll && answers.Count > 1)) return false;
            foreach (var layout in answer.Relied)
                if (layout.Id != met?.Id && !isMet(met = layout)) return false;
        }

        return answers.Count > 0;
    }
}
