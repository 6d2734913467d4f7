using Harper.Core.Commit;
using Harper.Core.Records;
using Harper.Core.Schema;
using Harper.Core.Storage;
using Harper.Core.Storage.Layout;

namespace Harper.Core.Reading;

/// <summary>The surveys of a table's attributes. There are none until a search would gain from one, so writes pay nothing until then.</summary>
internal sealed class TableSurveys
{
    public const int MaxSurveys = 32;

    private readonly Lock _lock = new();
    private AttributeSurvey[] _all = [];
    private AttributeSurvey[] _told = [];
    private ByteBuilder? _scratch;
    private long _commit = -1;
    private volatile bool _hasNews;

    /// <summary>A survey was completed, changed or dropped since the last commit.</summary>
    public bool HasNews => _hasNews;

    /// <summary>Called by the committer for each row, before the batch is written.</summary>
    public void Note(PendingRow row, long commit)
    {
        if (commit != _commit)
        {
            lock (_lock) (_commit, _told) = (commit, _all);
        }

        foreach (var survey in _told)
        {
            survey.HasChanged = true;
            _scratch ??= new ByteBuilder(64);

            // A complete survey knows the stored form already.
            if (!survey.IsComplete) survey.Note(row.Key.Span, row.Stored, _scratch);
            if (survey.Note(row.Key.Span, row.Current, _scratch)) _hasNews = true;
        }
    }

    /// <summary>Called by the committer before it asks for the <see cref="Complete"/> ones.</summary>
    public bool TakeNews()
    {
        if (!_hasNews) return false;
        lock (_lock) _hasNews = false;
        return true;
    }

    public List<AttributeSurvey> Complete(TableDefinition table)
    {
        lock (_lock) return [.. _all.Where(survey => survey.IsComplete && table.Find(survey.Attribute.Name)?.Id == survey.Attribute.Id)];
    }

    public void Add(AttributeSurvey restored) => _all = [.. _all, restored];

    /// <summary>Null: no complete survey covers the snapshot.</summary>
    public AttributeSurvey? Known(AttributeDefinition attribute, long commits) =>
        Find(attribute) is { IsComplete: true } survey && survey.Since <= commits ? survey : null;

    /// <summary>Drops a survey, because what it holds against its attribute may be true no longer.</summary>
    public void Forget(AttributeSurvey survey)
    {
        lock (_lock) (_all, _hasNews) = ([.. _all.Where(other => other != survey)], true);
    }

    /// <summary>Drops the surveys of the attributes with some names.</summary>
    public void ForgetAll(Func<string, bool> isNamed)
    {
        lock (_lock) (_all, _hasNews) = ([.. _all.Where(survey => !isNamed(survey.Attribute.Name))], true);
    }

    /// <summary>Goes on with the surveys of some attributes for at most so many rows each. It yields after each row, so that its caller can pause.</summary>
    public IEnumerable<bool> Advance(TableStore store, IEnumerable<AttributeDefinition> attributes, long rows)
    {
        var (stretch, scratch, stored) = (store.AllRows, new ByteBuilder(64), new ByteBuilder(256));
        foreach (var attribute in attributes)
        {
            if (Begin(attribute, store.Table) is not { IsComplete: false } survey || survey.Since > store.Commits || !survey.TryTake()) continue;
            var isComplete = false;
            try
            {
                using var cursor = store.Snapshot.Cursor(Family.Rows);
                var walk = new EntryWalk(cursor, stretch with { From = survey.Reached ?? stretch.From });
                for (var read = 1L; !(isComplete = !walk.MoveNext()); read++)
                {
                    survey.Note(walk.Key, RowCodec.Read(stored.Clear().Bytes(cursor.Value).WrittenMemory, store.Names), scratch);
                    var isLast = Threshold.SurveyedRows.IsReached(read, rows);
                    if (read % 1024 == 0 || isLast) survey.Reached = [.. cursor.Key, 0];
                    yield return true;
                    if (isLast) break;
                }
            }
            finally
            {
                survey.GiveBack(isComplete);
                if (isComplete) _hasNews = true;
            }
        }
    }

    /// <summary>Null: there is no room. Attributes without an index have room of their own, so that they displace none that a plan needs.</summary>
    public AttributeSurvey? Begin(AttributeDefinition attribute, TableDefinition table)
    {
        lock (_lock)
        {
            if (Find(attribute) is { } begun) return begun;
            if (IsFull())
                (_all, _hasNews) = ([.. _all.Where(survey => table.Find(survey.Attribute.Name)?.Id == survey.Attribute.Id)], true);
            if (IsFull()) return null;
            _all = [.. _all, new AttributeSurvey(attribute) { Since = _commit }];
            return _all[^1];
        }

        bool IsFull() => _all.Count(survey => HasOrder(survey.Attribute) == HasOrder(attribute)) >= MaxSurveys;

        static bool HasOrder(AttributeDefinition one) => one.Indexed || one.IsPrimaryKey;
    }

    private AttributeSurvey? Find(AttributeDefinition attribute)
    {
        foreach (var survey in Volatile.Read(ref _all))
            if (survey.Attribute.Id == attribute.Id && survey.Attribute.Name == attribute.Name) return survey;
        return null;
    }
}
