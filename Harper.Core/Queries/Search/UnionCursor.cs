using Harper.Core.Reading;

namespace Harper.Core.Search;

/// <summary>Returns the records that match a branch, one branch after the other, and each record once.</summary>
internal sealed class UnionCursor(IReadView view, SearchPlan plan, AccessPath.Union union) : IRecordCursor
{
    /// <summary>Up to this number, testing a record with the earlier branches is cheaper than remembering its key.</summary>
    private const int FewBranches = 4;

    private readonly KeyNotes<bool>? _returned =
        Threshold.UnionBranches.IsExceeded(union.Branches.Length, FewBranches) || view is IMergingView { AsksOthers: true } ? new(new NoteRoom()) : null;
    private IRecordCursor? _branch;
    private int _index = -1;
    private bool _isUntested;

    public VisibleRecord Current => _branch!.Current;

    public bool MoveNext()
    {
        while (true)
        {
            plan.Watch?.Tick();
            if (_isUntested || _branch?.MoveNext() == true)
            {
                _isUntested = true;
                var isOwn = IsOwn(_branch!.Current);
                _isUntested = false;
                if (isOwn) return true;
                continue;
            }

            _branch?.Dispose();
            _branch = null;
            if (++_index >= union.Branches.Length) return false;
            var watch = plan.Watch is { } outer && _returned is not null ? outer with { Known = _returned } : plan.Watch;
            _branch = SearchCursor.Open(view, plan with { Path = union.Branches[_index].Path, Watch = watch });
        }
    }

    public void Dispose() => _branch?.Dispose();

    /// <summary>Whether the record matches this branch and none before it.</summary>
    private bool IsOwn(in VisibleRecord record)
    {
        if (_returned?.Has(record.Key) == true) return false;
        if (union.Branches[_index].Condition.Matches(record.Record)) return _returned?.TryAdd(record.Key, true) == true || !MatchesEarlier(record);

        // Other nodes answer as of now, so the record may have come to an earlier branch after that was read.
        return view is IMergingView { AsksOthers: true } && MatchesEarlier(record) && _returned!.TryAdd(record.Key, true);
    }

    private bool MatchesEarlier(in VisibleRecord record)
    {
        for (var earlier = 0; earlier < _index; earlier++)
        {
            plan.Watch?.Tick();
            if (union.Branches[earlier].Condition.Matches(record.Record)) return true;
        }

        return false;
    }
}
