using Harper.Actors.Residency;
using Harper.Core.Reading;
using Harper.Core.Search;

namespace Harper.Actors.Data;

/// <summary>
/// Moves the cursor of one search, and tests its records. This class reads the node's own snapshot, and <see cref="SpreadWalk"/> also needs other nodes.
/// </summary>
internal class SearchWalk(IReadView view)
{
    private SearchCondition? _filter;

    public enum Outcome
    {
        /// <summary>The cursor is on a record that matches.</summary>
        Found,

        /// <summary>It is on one that does not.</summary>
        Passed,

        /// <summary>It has worked, but is on no record yet.</summary>
        Empty,

        End,

        /// <summary>The caller awaits <see cref="FetchAsync"/>, and moves again.</summary>
        NeedsRows,
    }

    /// <summary>All values are in the snapshot, so the search may read columns or an index in place of records, and may change its plan on the way.</summary>
    public bool IsLocal { get; protected init; } = true;

    public static SearchWalk Of(
        DataSession session, TableAccess table, IReadView view, SearchPlan plan, SearchQuery query, RelatedRecords related, CancellationToken cancellation)
    {
        if (plan.Table.Residency is null && !related.AreRemote) return new SearchWalk(view);
        var spread = view as SpreadView ?? new SpreadView(view, table.Database, null, session.Lent);
        return new SpreadWalk(session, spread, plan, query, related as SpreadRelations, cancellation);
    }

    /// <summary>The view for the search's own cursor under a plan, which begins or takes over.</summary>
    /// <param name="begun">A scan that was given up. Its records are left out.</param>
    public virtual IReadView Follow(SearchPlan plan, MergedScan? begun)
    {
        _filter = plan.Filter;
        return view;
    }

    /// <param name="isPaced">The cursor is an <see cref="IPacedCursor"/>, which may stop between records.</param>
    public virtual Outcome Move(IRecordCursor cursor, bool isPaced)
    {
        if (!cursor.MoveNext()) return Outcome.End;
        if (isPaced && cursor.Current.Key.Length == 0) return Outcome.Empty;
        return _filter is null || _filter.Matches(cursor.Current.Record) ? Outcome.Found : Outcome.Passed;
    }

    public virtual Task FetchAsync() => Task.CompletedTask;
}
