using System.Collections.Immutable;
using Harper.Core.Consensus;
using Harper.Core.Identity;

namespace Harper.Core.Agreement;

/// <summary>
/// A follower's short read lease for one database, and the tables that it reads often enough to ask for one (ADR 50). Any thread may use it.
/// </summary>
internal sealed class HeldShortLease(CommitLimits limits)
{
    private readonly Lock _gate = new();
    private readonly Dictionary<TableName, ReadTable> _tables = [];
    private (ImmutableArray<TableName> Tables, ReadIndex Index, LeaseTime Until) _lease = ([], ReadIndex.None, default);

    /// <summary>How long a refused table is left out of requests, and an unused one is remembered.</summary>
    private int RetryMs => limits.IdleTableMs / 5;

    /// <summary>Returns the read index that is still current for these tables, or null if the leader must be asked.</summary>
    public ReadIndex? BeginRead(ImmutableArray<TableName> read, LeaseTime now)
    {
        lock (_gate)
        {
            var isLeased = now.IsBefore(_lease.Until);
            foreach (var name in read)
            {
                if (!_tables.TryGetValue(name, out var table)) _tables[name] = table = new();
                else table.EarlierReadAtMs = table.ReadAtMs;
                table.ReadAtMs = now.MonotonicMs;
                isLeased = isLeased && _lease.Tables.Contains(name);
            }

            return isLeased ? _lease.Index : null;
        }
    }

    /// <summary>The tables to name in the next request: those on which a lease would just have saved one.</summary>
    public ImmutableArray<TableName> Wanted(long nowMs)
    {
        ImmutableArray<TableName> wanted = [];
        lock (_gate)
        {
            foreach (var (name, table) in _tables)
            {
                if (nowMs - table.ReadAtMs > Math.Max(RetryMs, limits.ShortLeaseMs)) _tables.Remove(name);
                else if (table.EarlierReadAtMs >= nowMs - limits.ShortLeaseMs && nowMs >= table.RetryAtMs) wanted = wanted.Add(name);
            }
        }

        return wanted;
    }

    /// <param name="sentAt">The lease runs from the request, because the answer may have been delayed.</param>
    public void OnAnswer(ImmutableArray<TableName> asked, LockGrant answer, LeaseTime sentAt)
    {
        lock (_gate)
        {
            if (!answer.LeasedTables.IsEmpty) _lease = (answer.LeasedTables, answer.Index, sentAt.Plus(limits.ShortLeaseMs));
            foreach (var name in asked)
                if (!answer.LeasedTables.Contains(name)) _tables.GetValueOrDefault(name)?.RetryAtMs = sentAt.MonotonicMs + RetryMs;
        }
    }

    private sealed class ReadTable
    {
        public long ReadAtMs { get; set; }

        public long EarlierReadAtMs { get; set; } = long.MinValue;

        public long RetryAtMs { get; set; }
    }
}
