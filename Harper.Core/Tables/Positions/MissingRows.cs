using System.Collections.Immutable;
using Harper.Core.Identity;
using Harper.Core.Membership;

namespace Harper.Core.Positions;

/// <summary>Why a replica lacks rows, the mildest cause first. The numbers are stored, and sent to peers.</summary>
internal enum MissingCause : byte
{
    None = 0,

    /// <summary>The replica has an older state of its tables, until it has caught up with its sources' logs.</summary>
    Behind = 1,

    /// <summary>The replica is receiving tables that it did not have, or their rows under a new row filter, or it defers copied rows of them.</summary>
    AddedTables = 2,

    /// <summary>The replica was restored from a backup. Its version vector is right, but old.</summary>
    Restore = 3,

    /// <summary>The replica has not finished its first copy.</summary>
    Join = 4,

    /// <summary>Files were damaged, here or on the source of a copy. Any row may be missing, whatever the version vector says.</summary>
    Repair = 5,
}

/// <summary>The stored record that a replica lacks rows (ADR 60). A copy from a complete replica removes it.</summary>
/// <param name="Since">The database's clock when the record was made.</param>
internal sealed record MissingRows(MissingCause Cause, TableFilter Tables, double Since)
{
    /// <summary>The peers whose rows were merged although they were incomplete too, or behind.</summary>
    public ImmutableHashSet<NodeName> Merged { get; init; } = [];

    /// <summary>
    /// A complete replica has sent all rows, but had not applied every Raft commit that this one had before its repair. Not stored: after a restart,
    /// that replica sends another copy.
    /// </summary>
    public bool LacksOnlyCommits { get; init; }
}
