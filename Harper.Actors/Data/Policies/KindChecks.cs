using Harper.Actors.Residency;
using Harper.Actors.Tables;
using Harper.Core.Reading;
using Harper.Core.Schema;

namespace Harper.Actors.Data;

/// <summary>Brings each <see cref="KindCheck"/> of a statement to its verdict: in the statement's snapshot, or on the replicas of a spread table.</summary>
internal static class KindChecks
{
    /// <param name="aside">Makes the surveys of a large table, for which no statement waits.</param>
    public static async ValueTask<List<KindCheck>> PassedAsync(
        IReadView view, TableDefinition table, List<KindCheck> open, SurveysAside? aside, ReadSlices slices, CancellationToken cancellation)
    {
        var (passed, replicas) = (new List<KindCheck>(), table.Residency is null ? null : view as SpreadView);
        if (replicas is null && view.StoreOf(table) is { } large && TableSurveys.AreMadeAside(large.Rows))
        {
            passed = open.FindAll(check => check.PassesAtOnce(view, large));
            if (large.State.Surveys.HasUnfinished) aside?.Ask(table.Name);
            return passed;
        }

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
