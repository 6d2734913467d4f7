using Harper.Core.Keys;
using Harper.Core.Memory;
using Harper.Core.Operations;
using Harper.Core.Reading;

namespace Harper.Core.Search;

/// <summary>
/// The keys that a search has returned, which a fallback plan must leave out. A count of them is not enough with
/// <see cref="SearchCondition.InIndex"/>, because a plan that does not use that index also returns the records outside its ranges.
/// </summary>
internal sealed class ReturnedKeys(MemoryBudget memory) : IDisposable
{
    private const int BytesPerKey = 16;

    private readonly MemoryLease _lease = new(memory);
    private readonly List<KeyList> _ofEarlierPlans = [];
    private KeyList? _ofThisPlan = new();
    private long _bytes;

    /// <summary>False: there were too many to keep, so the search must stay with its plan.</summary>
    public bool AreComplete => _ofThisPlan is not null;

    public static bool AreNeeded(SearchQuery query, SearchPlan plan) =>
        plan is not { WayOut: null, WhenFull: null }
        && query is { IsCounted: false, Condition: { IsExact: false } condition } && SearchCondition.InIndex.Within(condition).Any();

    public void ChangePlan()
    {
        if (_ofThisPlan is not { Count: > 0 } keys) return;
        keys.Sort();
        _ofEarlierPlans.Add(keys);
        _ofThisPlan = new KeyList();
    }

    /// <returns>False: an earlier plan has returned it.</returns>
    public bool TryAdd(RecordKey key)
    {
        foreach (var keys in _ofEarlierPlans)
            if (keys.IndexOf(key.Span) >= 0) return false;
        if (_ofThisPlan is null) return true;
        _bytes += key.Length + BytesPerKey;
        if (_bytes <= KeyList.MaxBytes && TryReserve()) _ofThisPlan.Add(key.Span);
        else _ofThisPlan = null;
        if (_ofThisPlan is null && _ofEarlierPlans is []) Dispose();
        return true;
    }

    public void Dispose() => _lease.Dispose();

    private bool TryReserve()
    {
        try
        {
            // The lists grow by doubling.
            _lease.Need(2 * _bytes);
            return true;
        }
        catch (OperationError)
        {
            return false;
        }
    }
}
