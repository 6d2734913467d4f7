using Harper.Core.Reading;
using Harper.Core.Schema;
using Harper.Core.Storage;

namespace Harper.Core.Commit;

/// <summary>
/// Gives a table its surveys without a scan of their own: while it is still small, from the build of an index, or because no row has a new attribute. Only the
/// committer uses it.
/// </summary>
internal sealed class SurveyKeeping(TableState table)
{
    /// <summary>A commit reads so many stored rows for each that it writes. So the surveys are complete long before the table has doubled.</summary>
    private const int ReadForWritten = 8, LeastRead = 256;

    /// <summary>They wait for the end of their group, because their definition may be rolled back.</summary>
    private readonly List<AttributeSurvey> _made = [];

    private TableDefinition? _begunFor;

    /// <summary>A survey that the caller completes with all stored rows, before the group ends.</summary>
    public AttributeSurvey Make(CommitGroup group, AttributeDefinition attribute)
    {
        var survey = new AttributeSurvey(attribute, AttributeSurvey.NeedsKeys(attribute, table.Definition)) { Since = group.State.Commits + 1 };
        _made.Add(survey);
        group.OnUndo(() => _made.Remove(survey));
        return survey;
    }

    /// <summary>A survey from before an index has no keys. Its replacement is completed in the background, beside the backfill.</summary>
    public void Restart(CommitGroup group, AttributeDefinition attribute)
    {
        var survey = new AttributeSurvey(attribute, AttributeSurvey.NeedsKeys(attribute, table.Definition)) { Since = group.State.Commits + 1 };
        table.Surveys.Take(survey);
        if (!TableSurveys.AreKept(table.Rows)) table.Surveys.Forget(survey);
    }

    /// <summary>No stored row has a value of this new attribute.</summary>
    public void NoteAbsent(CommitGroup group, AttributeDefinition attribute)
    {
        if (!Threshold.OddKeys.IsExceeded(table.Rows, AttributeSurvey.MaxOddKeys) || _made.Count >= 2 * TableSurveys.UsualSurveys) return;
        if (!table.StoredShapes.MayName(attribute.Name)) Make(group, attribute).CompleteAsAbsent();
    }

    /// <summary>Other values will be read under these names.</summary>
    public void Forget(CommitGroup group, Func<string, bool> isNamed)
    {
        _made.RemoveAll(survey => isNamed(survey.Attribute.Name));
        table.Surveys.ForgetAll(isNamed, group.State.Commits + 1);
        _begunFor = null;
    }

    /// <summary>Follows a new definition, before the rows of its group are noted.</summary>
    public void Follow()
    {
        table.Surveys.ForgetOthersThanOf(table.Definition);
        foreach (var survey in _made.Where(survey => survey.IsComplete && survey.IsOf(table.Definition)))
        {
            // One from before the index has no keys, so it goes in any case.
            table.Surveys.Take(survey);
            if (!TableSurveys.AreKept(table.Rows)) table.Surveys.Forget(survey);
        }

        _made.Clear();
    }

    /// <summary>Called before the table's rows of a group are noted.</summary>
    public void Prepare(DatabaseState state, ReadOnlySpan<PendingRow> written)
    {
        if (!TableSurveys.AreKept(table.Rows + written.Length)) return;
        if (!ReferenceEquals(_begunFor, table.Definition)) table.Surveys.BeginUsual(_begunFor = table.Definition);
        if (TableSurveys.AreMadeAside(table.Rows) || !table.Surveys.HasUnfinished) return;
        var weight = 0L;
        foreach (var row in written) weight += TableSurveys.WeightOf(row.Current?.Value.Values.Length ?? 0);
        try
        {
            var stored = new TableStore(state.Store, new LatestOfStore(state.Store), table, table.Definition, table.Rows, state.Commits + 1, Now: 0);
            table.Surveys.GoOn(stored, Math.Max(LeastRead, ReadForWritten * weight));
        }
        catch (Exception damage) when (damage is StoreException or InvalidDataException)
        {
            // A damaged row must not stop all writes. The surveys stay unfinished, and whoever reads the row hears of the damage.
        }
    }
}
