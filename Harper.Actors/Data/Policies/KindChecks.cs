using Harper.Actors.Residency;
using Harper.Core.Identity;
using Harper.Core.Reading;

namespace Harper.Actors.Data;

/// <summary>Brings each <see cref="KindCheck"/> of a statement to its verdict: in the statement's snapshot, or on the replicas of a spread table.</summary>
internal static class KindChecks
{
    /// <summary>The replicas of all tables are asked at once, so that a join waits for one round trip.</summary>
    public static async ValueTask JudgeAsync(List<TableChecks> tables, Func<DatabaseName, IReadView> viewOf, ReadSlices slices, CancellationToken cancellation)
    {
        while (true)
        {
            var verdicts = await Task.WhenAll(tables.ConvertAll(each => StepAsync(viewOf(each.Database), each, cancellation))).ConfigureAwait(false);
            for (var place = 0; place < tables.Count; place++) tables[place].Take(verdicts[place]);
            tables = tables.FindAll(each => each.Open.Count > 0);
            if (tables.Count == 0) return;

            // Another statement may have the survey, and then this one can only wait.
            await slices.SleepAsync().ConfigureAwait(false);
        }
    }

    private static async Task<KindVerdict[]> StepAsync(IReadView view, TableChecks checks, CancellationToken cancellation)
    {
        if (view.StoreOf(checks.Table) is not { } store) return [.. checks.Open.Select(_ => KindVerdict.Doubted)];
        return checks.Table.Residency is not null && view is SpreadView replicas
            ? await replicas.CheckAsync(checks.Table, checks.Open, cancellation).ConfigureAwait(false) : KindCheck.Step(store, checks.Open);
    }
}
