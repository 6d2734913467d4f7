using Harper.Core.Commit;
using Harper.Core.Keys;
using Harper.Core.Records;
using Harper.Core.Schema;
using Harper.Core.Storage;
using Harper.Core.Storage.Layout;
using Harper.Core.Values;

namespace Harper.Core.Reading;

/// <summary>
/// The surveys of a table's attributes. A small table has only those that its searches have made. The writer begins the usual ones while the table grows
/// (<see cref="SurveyKeeping"/>), and what a large table still lacks is learnt aside.
/// </summary>
internal sealed class TableSurveys
{
    /// <summary>So many attributes with an index, and as many without, are surveyed unasked. Searches may ask for as many more.</summary>
    public const int UsualSurveys = 32;

    /// <summary>A table with fewer rows is not worth the memory and the entries of surveys that no search has asked for.</summary>
    public const int LeastRows = 8192;

    private readonly Lock _lock = new();
    private AttributeSurvey[] _all = [];
    private RowSurveyor? _told;
    private bool _tellsStored;
    private long _commit = -1, _renamedIn = -1;
    private volatile bool _hasNews;

    /// <summary>A survey was completed, changed or dropped since the last commit.</summary>
    public bool HasNews => _hasNews;

    /// <summary>Called on any thread, after <see cref="HasNews"/> was set.</summary>
    public Action? OnNews { get; set; }

    public bool HasUnfinished => Array.Exists(Volatile.Read(ref _all), static survey => !survey.IsComplete);

    public static bool AreKept(long rows) => Threshold.RowsForKeptSurveys.IsReached(rows, LeastRows);

    /// <summary>Neither a search nor a commit waits for the survey of a table with so many rows.</summary>
    public static bool AreMadeAside(long rows) => Threshold.RowsForSurveysAside.IsExceeded(rows, 2 * LeastRows);

    /// <summary>A long row counts as several.</summary>
    public static int WeightOf(int bytes) => 1 + (bytes / 1024);

    /// <summary>Called by the committer for each row, before the batch is written.</summary>
    /// <param name="visible">The new record with its counters added up; null: there is none.</param>
    public void Note(PendingRow row, in EncodedRecord? visible, long commit)
    {
        if (commit != _commit) TurnTo(commit);
        if (_told is not { } told) return;
        if (row.Stored is { IsListed: true })
        {
            foreach (var survey in told.Surveys) survey.HasChanged = true;

            // A complete survey knows the stored form already.
            if (_tellsStored && told.Note(row.Key.Span, row.Stored)) AnnounceNews();
        }

        if (visible is { } record && told.Note(row.Key.Span, record.Shape, record.Values.Span, row.Current!.ExpiresAt is not null)) AnnounceNews();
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
        lock (_lock) return [.. _all.Where(survey => survey.IsComplete && survey.IsOf(table))];
    }

    public void Add(AttributeSurvey restored) => _all = [.. _all, restored];

    /// <summary>Takes a complete survey in place of those that its attribute has, if there is room.</summary>
    public void Take(AttributeSurvey made)
    {
        lock (_lock)
        {
            var had = _all.Length;
            Keep(survey => !survey.IsOf(made.Attribute));
            if (_all.Length < had || Beside(made.Attribute) < UsualSurveys) _all = [.. _all, made];
        }
    }

    /// <summary>Null: no complete survey covers the snapshot.</summary>
    public AttributeSurvey? Known(AttributeDefinition attribute, long commits) =>
        Find(attribute) is { IsComplete: true } survey && survey.Since <= commits ? survey : null;

    /// <summary>Drops a survey, because what it holds against its attribute may be true no longer.</summary>
    public void Forget(AttributeSurvey survey) => Keep(other => other != survey);

    /// <summary>Drops the surveys of the attributes with some names. Snapshots before the commit may read other values under these.</summary>
    public void ForgetAll(Func<string, bool> isNamed, long commit)
    {
        lock (_lock)
        {
            _renamedIn = commit;
            Keep(survey => !isNamed(survey.Attribute.Name));
        }
    }

    /// <summary>Only the committer has the newest definition.</summary>
    public void ForgetOthersThanOf(TableDefinition table) => Keep(survey => survey.IsOf(table));

    /// <summary>Begins or finds the survey that takes the place of a complete one at its end. Null: the attribute has none any more.</summary>
    public AttributeSurvey? Renew(AttributeSurvey old, TableDefinition table)
    {
        lock (_lock)
        {
            var last = Array.FindLast(_all, survey => survey.IsOf(old.Attribute));
            return last == old && table.Find(old.Attribute.Name) is { } attribute ? Append(attribute, table) : last;
        }
    }

    /// <summary>Null: there is no room. Attributes without an index have room of their own, so that they displace none that a plan needs.</summary>
    public AttributeSurvey? Begin(AttributeDefinition attribute, TableDefinition table)
    {
        lock (_lock)
        {
            if (Find(attribute) is { } begun) return begun;
            if (Beside(attribute) >= 2 * UsualSurveys) Keep(survey => survey.IsOf(table));
            return Beside(attribute) < 2 * UsualSurveys ? Append(attribute, table) : null;
        }
    }

    /// <summary>Begins those that a first search may need. Of a column that keeps its type, only the index raises questions.</summary>
    public void BeginUsual(TableDefinition table)
    {
        var ordered = table.Attributes.Where(HasOrder).OrderBy(attribute => !attribute.IsPrimaryKey).Take(UsualSurveys);
        var others = table.Attributes.Where(attribute => !HasOrder(attribute) && !(table.KeepsItsTypes && attribute.Column is not null)).Take(UsualSurveys);
        lock (_lock)
        {
            // Such a survey remembers all that the table went through before anybody asked, so the first search that loses by it has it renewed.
            foreach (var attribute in ordered.Concat(others))
                if (Find(attribute) is null && Beside(attribute) < UsualSurveys) Append(attribute, table).Lost = double.PositiveInfinity;
        }
    }

    /// <summary>Goes on with the surveys of some attributes for at most so many rows. It yields after each row, so that its caller can pause.</summary>
    public IEnumerable<bool> Advance(TableStore store, IEnumerable<AttributeDefinition> attributes, long rows) =>
        Read(store, attributes.Select(attribute => Begin(attribute, store.Table)).OfType<AttributeSurvey>(), rows);

    /// <summary>Goes on with all that are unfinished, for at most so many rows.</summary>
    /// <returns>How many rows it has read; null: none is unfinished now.</returns>
    public int? GoOn(TableStore store, long rows)
    {
        var open = Array.FindAll(Volatile.Read(ref _all), survey => !survey.IsComplete && survey.IsOf(store.Table));
        var read = Read(store, open, rows).Count();
        return Array.TrueForAll(open, survey => survey.IsComplete) ? null : read;
    }

    /// <summary>One pass serves all these surveys, from the place of the one that is farthest behind.</summary>
    public IEnumerable<bool> Read(TableStore store, IEnumerable<AttributeSurvey> wanted, long rows)
    {
        AttributeSurvey[] taken = [.. wanted.Where(survey => !survey.IsComplete && survey.Since <= store.Commits && survey.TryTake())];
        if (taken.Length == 0) yield break;
        var (names, reached, isComplete) = (store.Names, new ByteBuilder(64), false);
        try
        {
            var (surveyor, plain, stretch) = (new RowSurveyor(taken), new PlainRows(store.Table, names), store.AllRows);
            var from = taken.Select(survey => survey.Reached ?? stretch.From).MinBy(key => new RecordKey(key))!;
            using var cursor = store.Snapshot.SweepingCursor(Family.Rows);
            var (walk, read) = (new EntryWalk(cursor, stretch with { From = from }), 0L);
            while (!(isComplete = !walk.MoveNext()))
            {
                var stored = cursor.Value;
                if (plain.ShapeOf(stored, out var head) is { } shape) surveyor.Note(walk.Key, shape, stored[head.Length..], head.ExpiresAt is not null);
                else surveyor.Note(walk.Key, RowCodec.Read(stored.ToArray(), names));
                reached.Clear().Bytes(cursor.Key).Byte(0);
                read += WeightOf(stored.Length);
                yield return true;
                if (Threshold.SurveyedRows.IsReached(read, rows)) break;
            }
        }
        finally
        {
            lock (_lock)
            {
                foreach (var survey in taken) survey.GiveBack(reached.Written, isComplete);
                if (isComplete) Keep(survey => !Array.Exists(taken, done => done != survey && done.IsOf(survey.Attribute) && _all.Contains(done)));
            }
        }
    }

    private static bool HasOrder(AttributeDefinition attribute) => attribute.Indexed || attribute.IsPrimaryKey;

    private void TurnTo(long commit)
    {
        AttributeSurvey[] all;
        lock (_lock) (_commit, all) = (commit, _all);
        if (all != _told?.Surveys) _told = all.Length == 0 ? null : new RowSurveyor(all);
        _tellsStored = Array.Exists(all, static survey => !survey.IsComplete);
    }

    private AttributeSurvey Append(AttributeDefinition attribute, TableDefinition table)
    {
        _all = [.. _all, new AttributeSurvey(attribute, AttributeSurvey.NeedsKeys(attribute, table)) { Since = Math.Max(_commit, _renamedIn) }];
        return _all[^1];
    }

    private void Keep(Predicate<AttributeSurvey> stays)
    {
        lock (_lock) _all = Array.FindAll(_all, stays);
        AnnounceNews();
    }

    private void AnnounceNews()
    {
        _hasNews = true;
        OnNews?.Invoke();
    }

    private int Beside(AttributeDefinition attribute) => _all.Count(survey => HasOrder(survey.Attribute) == HasOrder(attribute));

    /// <summary>One that is being renewed comes before its successor.</summary>
    private AttributeSurvey? Find(AttributeDefinition attribute)
    {
        foreach (var survey in Volatile.Read(ref _all))
            if (survey.IsOf(attribute)) return survey;
        return null;
    }
}
