using System.Collections.Immutable;
using Harper.Core.Values;

namespace Harper.Core.Records;

/// <summary>The stamp of an attribute that was changed after the base (rule 1). Its value is in <see cref="Row.Value"/>.</summary>
public readonly record struct AttributeStamp(string Name, Stamp Stamp);

/// <summary>An add to a counter that is newer than the value it adds to (rule 4).</summary>
public readonly record struct CounterAdd(string Name, Stamp Stamp, double Amount)
{
    /// <summary>No change brings this amount, and it alters no sum.</summary>
    internal const double TraceAmount = double.NegativeZero;

    private readonly bool _isCumulative;

    /// <summary>Only the stamp is left of this add, as a watermark or for copies to v5. It is no part of the row's stamp or its digest.</summary>
    internal bool IsTrace => Amount == 0 && double.IsNegative(Amount);

    /// <summary>The amount stands for all adds of its origin up to its stamp. Only routed tables make such entries.</summary>
    internal bool IsSum
    {
        get => _isCumulative && !IsTrace;
        init => _isCumulative = value;
    }

    /// <summary>The counter's value contains all adds of this origin up to this stamp: see <see cref="CounterWatermarks"/>.</summary>
    internal bool IsWatermark => _isCumulative && IsTrace;

    /// <summary>Set if <see cref="Amount"/> is only approximate.</summary>
    internal ExactAmount? Exact { get; init; }

    /// <summary>Set if the entry belongs to a run: see <see cref="CounterRuns"/>.</summary>
    internal RunningTotal? Total { get; init; }

    internal bool IsPinned => Total?.PinnedAt is not null;

    /// <summary>The sum of the entry's run, up to and including this entry.</summary>
    internal Increment TotalAfter => IsTrace ? Total!.Before : Total!.Before.Plus(Increment);

    internal Increment Increment => new(Amount, Exact) { Total = Total };

    internal static CounterAdd Of(string name, Stamp stamp, Increment increment) =>
        new(name, stamp, increment.Amount) { Exact = increment.Exact, Total = increment.Total };

    /// <summary>Whether an add with this stamp is counted by this entry.</summary>
    internal bool Counts(Stamp add) => IsSum ? add.Origin == Stamp.Origin && add.Version <= Stamp.Version : add == Stamp;
}

/// <summary>
/// A row: a base and its later changes (rule 1). The base values of the attributes in <see cref="Patched"/> are not kept, because no change can bring them
/// back. The values of counters in <see cref="Value"/> do not include <see cref="Adds"/>.
/// </summary>
/// <param name="Base">Stamp of the last put or delete; default when the row was built from patches only.</param>
/// <param name="Alive">False: the base is a delete, or there is no base.</param>
/// <param name="Value">Base values overlaid with patched values.</param>
/// <param name="ExpiresAt">Milliseconds since 1970; null: never.</param>
public sealed record Row(
    Stamp Base, bool Alive, EncodedRecord Value, ImmutableArray<AttributeStamp> Patched, ImmutableArray<CounterAdd> Adds, double? ExpiresAt)
{
    private readonly OptionalTime _expiresAt = new(ExpiresAt);

    public double? ExpiresAt
    {
        get => _expiresAt.Value;
        init => _expiresAt = new OptionalTime(value);
    }

    internal ExpirySource ExpirySource { get; init; }

    /// <summary>The row has expired and has left the count and the indexes of this node. It keeps its values while a renewal may come (rule 10).</summary>
    /// <remarks>So has a deleted row whose latest change is a marked patch: see <see cref="DeviceEdit"/>.</remarks>
    internal bool IsEvicted { get; init; }

    /// <summary>This node has written the row for its holders, and keeps it only until they have it. Any other change makes it an ordinary row.</summary>
    internal bool IsPassing { get; init; }

    /// <summary>Whether the row is counted, indexed and found by scans of this node.</summary>
    internal bool IsListed => Exists && !IsPassing;

    /// <summary>Whether the row has a living base, or attributes that are newer than a delete (rule 2).</summary>
    internal bool HasValues => Alive || !Patched.IsEmpty || !Adds.IsEmpty;

    /// <summary>The row is the tombstone of a record that this node has removed for itself alone, which is no delete.</summary>
    internal bool IsGoneHere => !HasValues && ExpiresAt is not null;

    /// <summary>Whether the row is a record. It may have expired since the last eviction.</summary>
    public bool Exists => HasValues && !IsEvicted;

    /// <summary>Whether readers see the row: a record is absent from the moment at which it expires (rule 10).</summary>
    public bool IsSeen(double now) => Exists && !(ExpiresAt <= now);

    /// <summary>The adds that are not settled yet.</summary>
    internal ImmutableArray<CounterAdd> OpenAdds => Adds.RemoveAll(static add => add.IsTrace);

    /// <summary>The row's stamp: the greatest of its changes.</summary>
    public Stamp Latest
    {
        get
        {
            var latest = Base;
            foreach (var patched in Patched)
                if (patched.Stamp > latest) latest = patched.Stamp;
            foreach (var add in Adds)
                if (add.Stamp > latest && !add.IsTrace) latest = add.Stamp;
            return latest;
        }
    }

    /// <summary>The stamps of the base, of the attributes and of the adds that are not settled yet.</summary>
    internal IEnumerable<Stamp> Stamps =>
        Patched.Select(each => each.Stamp).Concat(OpenAdds.Select(add => add.Stamp)).Append(Base).Where(stamp => stamp != default);

    /// <summary>The greatest of <see cref="Stamps"/> with this origin; default: there is none.</summary>
    internal Stamp LastWriteOf(Identity.NodeName origin) => Stamps.Where(stamp => stamp.Origin == origin).DefaultIfEmpty().Max();

    /// <summary>Whether the base, an attribute or an add has this stamp.</summary>
    internal bool Has(Stamp stamp)
    {
        if (Base == stamp) return true;
        foreach (var attribute in Patched)
            if (attribute.Stamp == stamp) return true;
        foreach (var add in Adds)
            if (add.Stamp == stamp) return true;
        return false;
    }

    /// <summary>Returns the same instance when nothing changes.</summary>
    internal Row Expiring(double? at, ExpirySource source) =>
        ExpiresAt == at && ExpirySource == source ? this : this with { ExpiresAt = at, ExpirySource = source };
}
