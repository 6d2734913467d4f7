using Harper.Actors.Describe;
using Harper.Core.Keys;
using Harper.Core.Residency;

namespace Harper.Actors.Residency;

/// <summary>Rows that could not be put in place at once, and when each is tried again. There is a bound; the keeper finds the others by another walk.</summary>
internal sealed class WaitingRows
{
    private const int Most = 20_000, Shown = 20;
    private const double ShortestPauseMs = 100, LongestPauseMs = 10_000, OverdueMs = 10_000, UnconfirmedMs = 60_000;

    private readonly Dictionary<RecordKey, Entry> _entries = [];

    /// <summary>A walk has met a partial row whose holders have not vouched for it yet.</summary>
    public bool HoldsUpWalk => _entries.Values.Any(entry => entry.IsOfWalk && entry.Outcome != RowOutcome.Kept);

    /// <summary>False: there is no room.</summary>
    public bool TryAdd(RecordKey key, RowOutcome outcome, bool isOfWalk, double now)
    {
        if (!_entries.TryGetValue(key, out var entry) && _entries.Count >= Most) return false;
        var since = entry?.Since ?? now;
        _entries[key] = new Entry(outcome, isOfWalk || entry is { IsOfWalk: true }, since, now + Math.Clamp((now - since) / 2, ShortestPauseMs, LongestPauseMs));
        return true;
    }

    public void Remove(RecordKey key) => _entries.Remove(key);

    /// <summary>A whole row that changes all the time is never confirmed, and that is no cause for an alarm.</summary>
    public void Changed(RecordKey key)
    {
        if (_entries.GetValueOrDefault(key) is { Outcome: RowOutcome.Kept }) _entries.Remove(key);
    }

    public bool IsOverdue(RecordKey key, double now) => now - _entries.GetValueOrDefault(key)?.Since > OverdueMs;

    public List<RecordKey> Due(double now) =>
        [.. _entries.Where(each => each.Value.Due <= now).OrderBy(each => each.Value.Due).Take(HolderQuestion.MaxKeys).Select(each => each.Key)];

    public KeeperStatus Describe(KeeperStatus status, double now)
    {
        var missing = _entries.Where(each => each.Value.Outcome == RowOutcome.Missing && now - each.Value.Since > OverdueMs).Select(each => each.Key).ToList();
        return status with
        {
            Waiting = _entries.Count,
            Unconfirmed = _entries.Values.Count(entry => entry.Outcome != RowOutcome.Missing && now - entry.Since > UnconfirmedMs),
            Missing = missing.Count,
            SomeMissing = [.. missing.Take(Shown)],
        };
    }

    private sealed record Entry(RowOutcome Outcome, bool IsOfWalk, double Since, double Due);
}
