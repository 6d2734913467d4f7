using Harper.Actors.Residency;
using Harper.Core.Identity;
using Harper.Core.Routing;

namespace Harper.Actors.Routing;

/// <summary>
/// Ends every sum over the holders of a scattered table, which has no keys by which a record in two places would show. The nodes name their
/// <see cref="Arrivals"/>, and if there are any, each looks whether it has a twin of one.
/// </summary>
internal static class Twins
{
    /// <summary>Whether these nodes have answered for each record once, ever since a time. A node of an earlier version cannot say so.</summary>
    public static async Task<bool> AreNoneAsync(
        RoutedTable routed, Layout layout, SoughtPlace? place, List<NodeName> asked, double since, CancellationToken cancellation)
    {
        if (!layout.IsScattered) return true;

        // Of a hand-over within the place, only its giver may know, and that can be any node.
        if (place is { HasOneValue: false }) asked = [.. asked.Union(layout.Nodes.Select(node => node.Name).Where(routed.IsPresent))];
        if (await AskAllAsync(default).ConfigureAwait(false) is not { } checks) return false;

        // A keeper that has cleared an arrival meanwhile may have dropped its twin from a node that had answered already.
        var isStill = Array.TrueForAll(checks, check => check.Own.Count == 0 && check.ClearedMs > routed.Table.Now - since);
        return isStill || await AskAllAsync(TwinCheck.Question(checks.SelectMany(check => check.Own).Distinct())).ConfigureAwait(false) is not null;

        async Task<TwinCheck[]?> AskAllAsync(ReadOnlyMemory<byte> question)
        {
            var answers = await Task.WhenAll(asked.Where(node => layout.IndexOf(node) >= 0).Select(node => AskAsync(node, question))).ConfigureAwait(false);
            return Array.Exists(answers, answer => answer is null) ? null : Array.ConvertAll(answers, answer => answer!);
        }

        async Task<TwinCheck?> AskAsync(NodeName node, ReadOnlyMemory<byte> question)
        {
            var (answer, _) = await routed.AskAsync(node, ReadAnswers.TwinCheck, question, RowBorrowing.Patience, cancellation, under: layout)
                .ConfigureAwait(false);
            try
            {
                // A record that has moved meanwhile may have been counted in both its places, or in neither.
                return answer is { Body.IsEmpty: false, Header: var header } && RoutedReads.IsCalm(header, layout) && TwinCheck.Read(answer.Body) is var check
                    && Math.Min(header.QuietMs, check.SureMs) > routed.Table.Now - since ? check : null;
            }
            catch (InvalidDataException)
            {
                // The search of the records asks the node again, and says what is wrong with it.
                return null;
            }
        }
    }

    /// <summary>Empty: this node has a twin, or cannot tell.</summary>
    public static ReadOnlyMemory<byte> Answer(RoutedTable routed, RoutedQuestion question)
    {
        using var view = routed.Table.Database.OpenView();
        if (routed.Table.In(view.Catalog) is not { Routing.Layout: var layout } table || layout.Id != question.LayoutId) return default;
        var sought = TwinCheck.ReadQuestion(question.Body);
        if (TwinCheck.FindsTwin(view, table, layout, sought) || routed.Keeper.IsMoving(table)) return default;
        if (routed.Table.Notes?.Arrivals.Read(routed.Table.Now) is not { } check) return default;
        return (sought.Count > 0 ? check with { Own = [] } : check).Write();
    }

    /// <summary>Null: this node has no share of a scattered table.</summary>
    public static Arrivals? ArrivalsOf(RoutedTable routed) =>
        routed.Layout is { IsScattered: true } layout && layout.IndexOf(routed.Self) >= 0 ? routed.Table.Notes?.Arrivals : null;

    /// <summary>This node would not pass the check, so its part of a sum would be made in vain.</summary>
    public static bool AreLikely(RoutedTable routed) => ArrivalsOf(routed) is { IsInDoubt: true };
}
