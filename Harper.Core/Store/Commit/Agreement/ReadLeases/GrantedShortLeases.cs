using System.Collections.Immutable;
using Harper.Core.Identity;
using Harper.Core.Schema;

namespace Harper.Core.Agreement;

/// <summary>
/// The short read leases of one database during one term of the leader (ADR 50). They are never revoked: a write waits until they have
/// expired. Any thread may use it.
/// </summary>
/// <param name="inheritedUntilMs">When the leases of earlier leaders have expired.</param>
internal sealed class GrantedShortLeases(CommitLimits limits, long inheritedUntilMs)
{
    private readonly Lock _gate = new();

    /// <summary>Only the tables that followers have asked for. A new one counts as just written, because its past is unknown.</summary>
    private readonly Dictionary<TableName, WatchedTable> _tables = [];

    private long _begunWrites, _committedWrites;
    private long _writesWaitUntilMs = inheritedUntilMs;

    /// <summary>Leases those of the tables that are idle. The read index that goes with the lease must be taken afterwards.</summary>
    public ImmutableArray<TableName> Grant(IEnumerable<TableName> asked, long nowMs)
    {
        ImmutableArray<TableName> granted = [];
        lock (_gate)
        {
            foreach (var name in asked)
            {
                if (!_tables.TryGetValue(name, out var table)) _tables[name] = table = new() { LastWrite = _begunWrites, WrittenAtMs = nowMs };
                if (table.LastWrite > _committedWrites || nowMs - table.WrittenAtMs < limits.IdleTableMs) continue;
                table.LeasedUntilMs = nowMs + limits.ShortLeaseExpiryMs;
                granted = granted.Add(name);
            }
        }

        return granted;
    }

    /// <summary>Returns the number of the write for <see cref="OnCommitted"/>, and the time before which it must not be appended.</summary>
    public (long Number, long NotBeforeMs) BeginWrite(Decision entry, long nowMs)
    {
        lock (_gate)
        {
            _begunWrites++;
            if (_tables.Count > 0) NoteWritten(entry.ChangedTables(), nowMs);
            return (_begunWrites, _writesWaitUntilMs);
        }
    }

    /// <summary>Entries commit in order, so this covers the earlier ones too.</summary>
    public void OnCommitted(long number)
    {
        lock (_gate) _committedWrites = Math.Max(_committedWrites, number);
    }

    private void NoteWritten(IEnumerable<TableName> written, long nowMs)
    {
        foreach (var name in written)
        {
            var table = _tables.GetValueOrDefault(name);
            if (name == HiddenTables.Schema || table?.LeasedUntilMs > nowMs)
            {
                EndAllLeases();
                return;
            }

            if (table is not null) (table.LastWrite, table.WrittenAtMs) = (_begunWrites, nowMs);
        }
    }

    /// <summary>All tables then have to become idle again, which limits how often the writes of a database wait.</summary>
    private void EndAllLeases()
    {
        foreach (var table in _tables.Values) _writesWaitUntilMs = Math.Max(_writesWaitUntilMs, table.LeasedUntilMs);
        _tables.Clear();
    }

    private sealed class WatchedTable
    {
        public long LastWrite { get; set; }

        public long WrittenAtMs { get; set; }

        public long LeasedUntilMs { get; set; }
    }
}
