using System.Numerics;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Records;
using Harper.Core.Residency;
using Harper.Core.Values;

namespace Harper.Core.Commit;

/// <summary>
/// The rows of a spread table that commits have replaced lately. A search that asks in several rounds learns from them which records have moved in an index
/// meanwhile. Rows stay only while searches ask for the attributes that changed. Not stored. Safe for any thread.
/// </summary>
internal sealed class ReplacedRows
{
    /// <summary>The mask that has every attribute.</summary>
    public const ulong Any = ulong.MaxValue;

    /// <summary>A change that is younger may not have reached all replicas.</summary>
    public const double LatelyMs = 10_000;

    private const long MostBytes = 8 << 20, EntryBytes = 250;
    private const double WantedMs = 600_000;

    private readonly Lock _lock = new();
    private readonly List<Entry> _entries = [];
    private readonly Bit[] _bits = new Bit[64];

    /// <summary>The entries of the last commit are kept in any case, because a search may begin while that commit is written.</summary>
    private int _ofLastCommit;
    private long _bytes;
    private double _life;

    /// <summary>Attributes that share a bit are taken for one.</summary>
    public static ulong MaskOf(string attribute) => 1UL << (int)(StableHash.Of(attribute) % 64);

    /// <summary>Called before the batch of the commit is written.</summary>
    public void Note(CommitGroup group, PendingRow row)
    {
        if (row.Stored is not { IsListed: true } old || !PartialRow.IsWhole(old.Value)) return;
        var (mask, commit, now) = (ChangedIn(row, old, group.State.Self), group.State.Commits + 1, group.Now);
        if (mask == 0) return;
        lock (_lock)
        {
            if (_ofLastCommit > 0 && _entries[^1].Commit != commit) KeepWanted(_entries.Count - _ofLastCommit, now);
            _entries.Add(new Entry(commit, mask, new RecordKey(row.Key.Span.ToArray()), old));
            (_ofLastCommit, _bytes) = (_ofLastCommit + 1, _bytes + _entries[^1].Bytes);
            for (var rest = mask; rest != 0; rest &= rest - 1) First(rest).ChangedAt = now;
            if (_bytes > MostBytes) DropOldest();
        }
    }

    /// <summary>Keeps the rows from now on in which these attributes change. Returns what tells this run of the node from others.</summary>
    public double Want(ulong mask, double now)
    {
        lock (_lock)
        {
            for (var rest = mask; rest != 0; rest &= rest - 1) First(rest).WantedUntil = now + WantedMs;
            return _life == 0 ? _life = now : _life;
        }
    }

    /// <summary>The rows in which later commits have changed one of these attributes, the oldest first; null: some are no longer kept.</summary>
    public List<(RecordKey Key, Row Row)>? After(long commit, ulong mask)
    {
        lock (_lock)
        {
            for (var rest = mask; rest != 0; rest &= rest - 1)
                if (First(rest).LostTo > commit) return null;
            var rows = new List<(RecordKey, Row)>();
            for (var at = _entries.Count - 1; at >= 0 && _entries[at].Commit > commit; at--)
                if ((_entries[at].Mask & mask) != 0) rows.Add((_entries[at].Key, _entries[at].Row));
            rows.Reverse();
            return rows;
        }
    }

    /// <summary>Whether one of these attributes has changed so lately that another replica may not have the change yet.</summary>
    public bool HasChangedLately(ulong mask, double now)
    {
        lock (_lock)
        {
            for (var rest = mask; rest != 0; rest &= rest - 1)
                if (First(rest).ChangedAt > now - LatelyMs) return true;
            return false;
        }
    }

    /// <summary>Frees the memory of a table that is no longer searched.</summary>
    /// <param name="written">The last commit that readers see.</param>
    public void Forget(long written, double now)
    {
        lock (_lock)
            if (_entries is [var oldest, ..] && _entries[^1].Commit <= written && !IsWanted(oldest.Mask, now)) KeepWanted(0, now);
    }

    private static ulong ChangedIn(PendingRow row, Row old, NodeName self)
    {
        // A replica that a record leaves for another strict place gets none of its new values, so by its row it is still a holder.
        if (row.Current is null or { IsGoneHere: true })
            return row.Table.Definition.Routing?.Layout is { IsScattered: true } layout && layout.Holds(self, row.Key, old) ? Any : 0;

        // A row that only gives its values up stays the same record.
        if (!row.Current.Exists || (!PartialRow.IsWhole(row.Current.Value) && row.Current.Latest == old.Latest)) return 0;
        var (before, after, mask) = (Counter.Visible(old), Counter.Visible(row.Current), 0UL);
        RecordReader was = new(before), now = new(after);
        for (bool hadMore, hasMore; (hadMore = was.MoveNext()) | (hasMore = now.MoveNext());)
        {
            if (hadMore && hasMore && was.Name == now.Name) mask |= was.Value.SequenceEqual(now.Value) ? 0 : MaskOf(was.Name);
            else mask |= (hadMore ? MaskOf(was.Name) : 0) | (hasMore ? MaskOf(now.Name) : 0);
        }

        return mask;
    }

    private ref Bit First(ulong mask) => ref _bits[BitOperations.TrailingZeroCount(mask)];

    private bool IsWanted(ulong mask, double now)
    {
        for (var rest = mask; rest != 0; rest &= rest - 1)
            if (First(rest).WantedUntil > now) return true;
        return false;
    }

    private void KeepWanted(int from, double now)
    {
        var kept = from;
        for (var at = from; at < _entries.Count; at++)
        {
            if (IsWanted(_entries[at].Mask, now)) _entries[kept++] = _entries[at];
            else Lose(_entries[at]);
        }

        _entries.RemoveRange(kept, _entries.Count - kept);
        _ofLastCommit = 0;
    }

    /// <summary>A quarter goes at once, so that the list is seldom shifted.</summary>
    private void DropOldest()
    {
        var count = 0;
        while (_bytes > MostBytes / 4 * 3) Lose(_entries[count++]);
        _entries.RemoveRange(0, count);
        _ofLastCommit = Math.Min(_ofLastCommit, _entries.Count);
    }

    private void Lose(Entry entry)
    {
        _bytes -= entry.Bytes;
        for (var rest = entry.Mask; rest != 0; rest &= rest - 1) First(rest).LostTo = Math.Max(First(rest).LostTo, entry.Commit);
    }

    private record struct Bit(double WantedUntil, double ChangedAt, long LostTo);

    private readonly record struct Entry(long Commit, ulong Mask, RecordKey Key, Row Row)
    {
        public long Bytes => EntryBytes + Key.Length + Row.Value.Values.Length;
    }
}
