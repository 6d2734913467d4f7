using Harper.Core.Keys;
using Harper.Core.Reading;

namespace Harper.Core.Search;

/// <summary>
/// The keys that a search has returned, which a fallback plan must leave out. A count of them is not enough with
/// <see cref="SearchCondition.InIndex"/>, because a plan that does not use that index also returns the records outside its ranges.
/// </summary>
internal sealed class ReturnedKeys
{
    private const int BytesPerKey = 16;

    private readonly KeyList _all = new(), _ofEarlierPlans = new();
    private long _bytes;

    /// <summary>False: there were too many to keep, so the search must stay with its plan.</summary>
    public bool AreComplete => _bytes <= KeyList.MaxBytes;

    public static bool AreNeeded(SearchQuery query, SearchPlan plan) =>
        plan is not { WayOut: null, WhenFull: null }
        && query is { IsCounted: false, Condition: { IsExact: false } condition } && SearchCondition.InIndex.Within(condition).Any();

    public void ChangePlan()
    {
        for (var index = _ofEarlierPlans.Count; index < _all.Count; index++) _ofEarlierPlans.Add(_all[index].Span);
        _ofEarlierPlans.Sort();
    }

    /// <returns>False: an earlier plan has returned it.</returns>
    public bool TryAdd(RecordKey key)
    {
        if (_ofEarlierPlans.IndexOf(key.Span) >= 0) return false;
        _bytes += key.Length + BytesPerKey;
        if (AreComplete) _all.Add(key.Span);
        return true;
    }
}
