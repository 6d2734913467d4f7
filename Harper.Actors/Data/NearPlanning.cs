using Harper.Core.Reading;
using Harper.Core.Search;
using Harper.Core.Vectors;

namespace Harper.Actors.Data;

/// <summary>Lets a search for near vectors read through an index of vectors.</summary>
internal static class NearPlanning
{
    /// <summary>A function that brings the index up to date and gives the better plan, if there is one; null: the ordinary plan stays.</summary>
    public static Func<ReadSlices, ValueTask<SearchPlan?>>? Of(SearchQuery query, SearchPlan ordinary, IReadView view, VectorRoom room)
    {
        if (query.Near?.IndexFor(query, ordinary, view) is not var (index, commit)) return null;
        return async slices =>
        {
            Sketches? sketches;
            while (index.Step(view, ordinary.Table, commit, room, out sketches)) await slices.PauseAsync().ConfigureAwait(false);
            return sketches is null ? null : query.Near.Plan(ordinary, query, sketches);
        };
    }
}
