using Harper.Actors.Residency;
using Harper.Core.Reading;
using Harper.Core.Schema;

namespace Harper.Actors.Data;

/// <summary>Brings each <see cref="KindCheck"/> of a statement to its verdict: in the statement's snapshot, or on the replicas of a spread table.</summary>
internal static class KindChecks
{
    public static async ValueTask<List<KindCheck>> PassedAsync(
        IReadView view, TableDefinition table, List<KindCheck> open, ReadSlices slices, CancellationToken cancellation)
    {
        var (passed, replicas) = (new List<KindCheck>(), table.Residency is null ? null : view as SpreadView);
        while (open.Count > 0 && view.StoreOf(table) is { } store)
        {
            var verdicts = replicas is null ? KindCheck.Step(store, open) : await replicas.CheckAsync(table, open, cancellation).ConfigureAwait(false);
            passed.AddRange(open.Where((_, place) => verdicts[place] == KindVerdict.Fits));
            open = [.. open.Where((_, place) => verdicts[place] == KindVerdict.Unfinished)];
            if (open.Count == 0) break;

            // Another statement may have the survey, and then this one can only wait.
            slices.CheckDeadline();
            await Task.Delay(1, cancellation).ConfigureAwait(false);
        }

        return passed;
    }
}
