using System.Collections.Immutable;
using Harper.Core.Identity;
using Harper.Core.Records;
using Harper.Core.Schema;

namespace Harper.Core.Agreement;

/// <summary>
/// The read leases of one database during one term of the leader (ADR 50). Invalidating the schema table invalidates all tables.
/// One thread at a time may use it.
/// </summary>
/// <param name="inherited">Earlier leaders may have renewed these leases until <paramref name="startMs"/>.</param>
internal sealed class GrantedReadLeases(Guid epoch, ReadLeaseRecord inherited, long startMs)
{
    /// <summary>The duration of a lease, with a margin for a holder whose clock is 10% slower, and for the resolution of clocks.</summary>
    public const int ExpiryMs = HeldReadLease.DurationMs + 300;

    public const int MaxHolders = 1024;

    private readonly Dictionary<TableName, Invalidation> _invalidations = [];
    private readonly Dictionary<Guid, (long ExpiresAtMs, long Seen)> _holders =
        inherited.Holders.ToDictionary(holder => holder, _ => (startMs + ExpiryMs, 0L));

    private long _generation = 1;
    private ReadLeaseRecord? _record;

    /// <summary>The number of the latest notice.</summary>
    public long Number { get; private set; } = 1;

    /// <summary>May only change while all tables are invalid.</summary>
    public ImmutableHashSet<TableName> Tables { get; set; } = inherited.Tables;

    /// <summary>Keeps its identity while tables and holders stay the same.</summary>
    public ReadLeaseRecord Record => ReferenceEquals(_record?.Tables, Tables) ? _record : _record = new(Tables, [.. _holders.Keys]);

    /// <summary>Registers a lease. It may be granted once <see cref="Record"/> is committed, and a majority has confirmed the leader.</summary>
    /// <returns>The notice from which on it is valid, or 0 if it is refused.</returns>
    public long Renew(ReadLeaseRequest request, long nowMs)
    {
        if (request.Epoch != epoch || Tables.IsEmpty) return 0;
        var isKnown = _holders.TryGetValue(request.Holder, out var holder);
        if (!isKnown && _holders.Count >= MaxHolders) return 0;
        if (!isKnown) _record = null;
        _holders[request.Holder] = (nowMs + ExpiryMs, holder.ExpiresAtMs > nowMs ? Math.Max(holder.Seen, request.Seen) : Number);
        return Number;
    }

    /// <summary>Takes a watch. Returns whether there is a later notice for it.</summary>
    public bool Acknowledge(ReadLeaseRequest request)
    {
        if (request.Epoch != epoch) return true;

        // A holder gives up the lease of an earlier leader when it gets its first notice from this one.
        if (_holders.TryGetValue(request.Holder, out var holder))
            _holders[request.Holder] = (holder.Seen == 0 ? 0 : holder.ExpiresAtMs, Math.Max(holder.Seen, request.Seen));
        return request.Seen < Number;
    }

    public ReadLeaseNotice NoticeFor(ReadLeaseRequest request)
    {
        var names = request.Epoch != epoch || request.Seen < _generation
            ? Tables.Append(HiddenTables.Schema)
            : _invalidations.Where(each => each.Value.ChangedIn > request.Seen).Select(each => each.Key);
        var tables =
            from name in names
            where name == HiddenTables.Schema || Tables.Contains(name)
            let state = _invalidations.GetValueOrDefault(name)
            select new LeasedTable(name, state.Writers > 0, state.Needs);
        return new ReadLeaseNotice(epoch, Number, _generation, [.. tables]);
    }

    public void Release(Guid holder)
    {
        if (_holders.Remove(holder)) _record = null;
    }

    public void ForgetExpired(long nowMs)
    {
        foreach (var (id, holder) in _holders)
            if (holder.ExpiresAtMs <= nowMs) Release(id);
    }

    /// <summary>Begins a write. Returns the notice that the holders must have seen before it is appended.</summary>
    public long Invalidate(TableName table)
    {
        var state = _invalidations.GetValueOrDefault(table);
        _invalidations[table] = state = state with { Writers = state.Writers + 1, ChangedIn = state.Writers == 0 ? ++Number : state.ChangedIn };
        return state.ChangedIn;
    }

    /// <summary>Ends a write whose outcome is known.</summary>
    /// <param name="last">The latest committed change.</param>
    public void Revalidate(TableName table, Stamp last)
    {
        var state = _invalidations[table];
        _invalidations[table] = state.Writers > 1 ? state with { Writers = state.Writers - 1 } : new Invalidation(0, ++Number, last);
        if (state.Writers > 1 || table != HiddenTables.Schema) return;

        // A version does not show a drop or a new origin, so the holders catch up as for any linearizable read.
        _generation = Number;
        foreach (var (name, other) in _invalidations)
            if (other.Writers == 0) _invalidations.Remove(name);
    }

    /// <summary>When the last lease expires whose holder has not seen a notice, or 0 if all have seen it.</summary>
    public long UnseenUntil(long number) =>
        _holders.Values.Where(holder => holder.Seen < number).Select(holder => holder.ExpiresAtMs).DefaultIfEmpty().Max();

    private readonly record struct Invalidation(int Writers, long ChangedIn, Stamp Needs);
}
