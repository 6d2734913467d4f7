using Harper.Core.Reading;
using Harper.Core.Search;
using Harper.Core.Vectors;

namespace Harper.Actors.Data;

/// <summary>Lets a search for near vectors read through an index of vectors, where that reads less than its ordinary plan.</summary>
internal static class NearPlanning
{
    /// <summary>A guess at how many records a threshold finds.</summary>
    private const double UsuallyWithin = 20;

    /// <summary>A function that brings the index up to date and gives the better plan, if there is one; null: the ordinary plan stays.</summary>
    public static Func<ReadSlices, ValueTask<SearchPlan?>>? Of(SearchQuery query, SearchPlan ordinary, IReadView view, VectorRoom room)
    {
        if (query.Near?.IndexIn(view, ordinary.Table) is not var (index, commit) || !IsWide(query, ordinary, view)) return null;
        return async slices =>
        {
            Sketches? sketches;
            while (index.Step(view, ordinary.Table, commit, room, out sketches)) await slices.PauseAsync().ConfigureAwait(false);
            return sketches is null ? null : query.Near.Plan(ordinary, query, sketches);
        };
    }

    /// <summary>
    /// If a condition finds m of n records, another index reads these m, and that of the vectors about n / m for each record that is wanted.
    /// </summary>
    private static bool IsWide(SearchQuery query, SearchPlan plan, IReadView view)
    {
        if (plan.Path is AccessPath.KeyScan { Range: { From: null, To: null } }) return true;
        var found = SearchEstimates.Of(view, plan.Table, query.Condition);
        double? wanted = query.Near!.IsOrder ? query.Limit + (double)query.Offset : null;
        return found * found > (wanted ?? (double.IsFinite(query.Near.Within) ? UsuallyWithin : double.PositiveInfinity)) * view.Count(plan.Table, exact: false);
    }
}
