using System.Collections.Immutable;
using Harper.Core.Consensus;
using Harper.Core.Identity;
using Harper.Core.Records;
using Harper.Core.Schema;

namespace Harper.Core.Agreement;

/// <summary>What a node knows about its read lease for one database (ADR 50).</summary>
internal sealed record HeldReadLease
{
    public const int DurationMs = 2000;

    public static readonly HeldReadLease None = new();

    public Guid Epoch { get; private init; }

    /// <summary>The number of the latest notice.</summary>
    public long Seen { get; private init; }

    /// <summary>Whether the node has caught up with the leader since the generation of its notices began.</summary>
    public bool HasCaughtUp { get; private init; }

    /// <summary>How often the lease was given up. A grant that was requested before that is void, even if its epoch returns.</summary>
    private long Drops { get; init; }

    private long Generation { get; init; }

    private ImmutableDictionary<TableName, LeasedTable> Tables { get; init; } = [];

    private LeaseTime Until { get; init; }

    /// <summary>The leader has not waited for this lease with the notices up to this one.</summary>
    private long ValidFrom { get; init; }

    public HeldReadLease Dropped() => new() { Drops = Drops + 1 };

    /// <summary>Takes the answer to the latest watch.</summary>
    public HeldReadLease After(ReadLeaseNotice notice)
    {
        var next = notice.Epoch == Epoch ? this : Dropped() with { Epoch = notice.Epoch };
        if (notice.Generation != next.Generation) next = next with { Generation = notice.Generation, Tables = [], HasCaughtUp = false };
        var tables = next.Tables.SetItems(notice.Tables.Select(table => KeyValuePair.Create(table.Name, table)));
        return next with { Seen = notice.Number, Tables = tables };
    }

    /// <param name="asked">The state when the renewal was sent.</param>
    public HeldReadLease Renewed(HeldReadLease asked, LeaseTime sentAt, long validFrom) => validFrom == 0 || asked.Drops != Drops
        ? this
        : this with { Until = sentAt.Plus(DurationMs), ValidFrom = validFrom };

    /// <param name="asked">The state when the node asked for the read index.</param>
    public HeldReadLease CaughtUp(HeldReadLease asked) =>
        asked.Drops == Drops && asked.Generation == Generation ? this with { HasCaughtUp = true } : this;

    /// <summary>The change that the node must have to read a table locally, or null if it must ask the leader.</summary>
    public Stamp? Needs(TableName table, LeaseTime now)
    {
        if (!now.IsBefore(Until) || Seen < ValidFrom || !HasCaughtUp) return null;
        if (Tables.GetValueOrDefault(HiddenTables.Schema).IsInvalid) return null;
        return Tables.TryGetValue(table, out var state) && !state.IsInvalid ? state.Needs : null;
    }
}
