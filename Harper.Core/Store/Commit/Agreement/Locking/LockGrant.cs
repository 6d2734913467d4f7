using System.Collections.Immutable;
using System.Globalization;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Records;

namespace Harper.Core.Agreement;

/// <summary>What a node must have applied before a read is linearizable.</summary>
internal readonly record struct ReadIndex(Stamp Last, ImmutableArray<TableDrop> Drops)
{
    public static readonly ReadIndex None = new(default, []);

    /// <summary>Leaves out the latest commits, as far as the leader's engine knows that they changed neither these rows nor the schema.</summary>
    public ReadIndex OfRows(ImmutableArray<WantedLock> locks, IDatabaseEngine engine)
    {
        if (Last.Version <= 0 || engine.Positions.Through.GetValueOrDefault(Last.Origin) < Last.Version) return this;
        var (catalog, version) = (engine.Catalog, 0.0);
        if (!catalog.Schema.IntentTables.IsEmpty || engine.RecentWrites is not { } recent) return this;
        foreach (var one in locks)
        {
            if (one.IsOfWriter) continue;
            if (one.Name.Kind is not (LockKind.Row or LockKind.WriteIntent) || catalog.Find(new TableName(one.Name.Table)) is not { } table) return this;
            version = Math.Max(version, recent.VersionOf(table, one.Name));
        }

        return version > 0 && version < Last.Version ? this with { Last = new Stamp(version, Last.Origin) } : this;
    }
}

/// <summary>The leader's answer to a <see cref="LockCall"/>.</summary>
/// <remarks>It has the bytes of a <see cref="Verdict"/>, because the hubs of every release decode and forward those.</remarks>
internal sealed record LockGrant(ReadIndex Index)
{
    private const string KeysLocked = "locked", LeasePrefix = "/lease/";

    /// <summary>The leader sets it after granting the locks, so that it includes what their last holder has written.</summary>
    public ReadIndex Index { get; set; } = Index;

    /// <summary>Set if nothing was granted. It travels as an error.</summary>
    public LockRefusal? Refusal { get; private init; }

    /// <summary>False for a plain read, and from a leader whose release knows no locks.</summary>
    public bool IsServed { get; init; }

    public long Term { get; init; }

    /// <inheritdoc cref="LockKind.Credit"/>
    public bool HasCredit { get; init; }

    /// <summary>For a request that skips: which of its groups were taken.</summary>
    public ImmutableArray<bool> Groups { get; init; } = [];

    /// <summary>The values of the request's <see cref="SequenceDraw"/>. Empty if the leader has not drawn any.</summary>
    public ImmutableArray<long> Values { get; init; } = [];

    /// <summary>The rows that have these values as their keys were locked too, as one more batch.</summary>
    public bool HasKeyLocks { get; init; }

    /// <summary>For a plain read: no write to these tables commits before the short read lease has expired.</summary>
    public ImmutableArray<TableName> LeasedTables { get; init; } = [];

    public static LockGrant Refused(LockRefusal refusal) => new(ReadIndex.None) { Refusal = refusal };

    public ReadOnlyMemory<byte> Write()
    {
        if (Refusal is { } refusal) throw refusal.ToError();
        if (!IsServed)
        {
            var leases = ImmutableArray.CreateRange(LeasedTables, static table => LeasePrefix + table.Value);
            return new Verdict(Index.Last, new CommitResult.Written(default, [], leases)) { Drops = Index.Drops }.Write();
        }

        var texts = ImmutableArray.CreateRange(Values, static value => value.ToString(CultureInfo.InvariantCulture));
        if (HasKeyLocks) texts = texts.Add(KeysLocked);
        return new Verdict(Index.Last, new CommitResult.Written(new Stamp(Term, default), [!HasCredit, .. Groups], texts)).Write();
    }

    public static LockGrant Read(ReadOnlySpan<byte> bytes)
    {
        var verdict = Verdict.Read(bytes);
        var index = new ReadIndex(verdict.Last, verdict.Drops);
        if (verdict.Result is not CommitResult.Written { Done: [var lacksCredit, .. var groups] } fields)
            return new LockGrant(index) { LeasedTables = LeasedTablesIn(verdict) };
        var numbers = fields.NewAttributes.Remove(KeysLocked);
        return new LockGrant(index)
        {
            IsServed = true,
            Term = (long)fields.Stamp.Version,
            HasCredit = !lacksCredit,
            Groups = groups,
            Values = ImmutableArray.CreateRange(numbers, static text => long.Parse(text, CultureInfo.InvariantCulture)),
            HasKeyLocks = numbers.Length < fields.NewAttributes.Length,
        };
    }

    private static ImmutableArray<TableName> LeasedTablesIn(Verdict verdict) =>
        verdict.Result is not CommitResult.Written { NewAttributes: [_, ..] texts } ? []
        : [.. from text in texts where text.StartsWith(LeasePrefix, StringComparison.Ordinal) select new TableName(text[LeasePrefix.Length..])];
}
