using System.Collections.Immutable;
using Harper.Core.Identity;

namespace Harper.Core.Consensus;

/// <summary>How much would be lost if a node gave up its log.</summary>
internal enum LogWeight : byte
{
    /// <summary>The node has joined, and has not been sent anything yet.</summary>
    Empty,

    /// <summary>The node is the only voter, and has never decided anything.</summary>
    Unused,
    Firm,
}

/// <param name="Replaces">The groups in whose place an operator founded this one, the latest first.</param>
internal sealed record Group(Guid Id, ImmutableArray<Guid> Replaces)
{
    public static Group Read(Unpacker from) => new(from.Id(), from.List(each => each.Id()));

    public Packer Write(Packer to) => to.Id(Id).List(Replaces, (each, id) => each.Id(id));
}

/// <summary>A node's log of a group.</summary>
/// <param name="Run">Changes whenever the log is opened.</param>
/// <param name="Began">The last index when it was opened.</param>
internal sealed record Seat(Group Group, Guid Life, Guid Run, LogWeight Weight, long Began, long Committed, long LastTerm, long Last)
{
    /// <summary>The log was opened without entries that it had as committed before: its files were put back from a copy.</summary>
    public bool IsSetBackFrom(Seat before) => Life == before.Life && Run != before.Run && Began < before.Committed;
}

/// <summary>What two nodes tell each other when a socket opens, and then once a second.</summary>
/// <param name="Members">The node itself, and all that it knows apart from leaves and edges.</param>
/// <param name="Wants">Somebody has asked this node for something that needs a group.</param>
/// <param name="Unsettled">The node founds a group or cannot read its log, so that a missing seat says nothing.</param>
/// <param name="SetBackRun">The run of the receiver's log that is known to be set back; empty: none.</param>
internal sealed record Standing(ImmutableArray<NodeName> Members, bool Wants, bool Unsettled, Seat? Seat, Guid SetBackRun = default)
{
    /// <summary>Null: the node is older. It passes no request on, and cannot do without a vote.</summary>
    public Reach? Reach { get; init; }

    /// <summary>Null if the node's release has no leadership transfer.</summary>
    public Candidacy? Candidacy { get; init; }

    public static Standing Read(Unpacker from) => new(
        from.Names(), from.Flag(), from.Flag(),
        from.Flag() ? new Seat(Group.Read(from), from.Id(), from.Id(), (LogWeight)from.Byte(), from.Long(), from.Long(), from.Long(), from.Long()) : null,
        from.Id())
    { Reach = from.IsAtEnd ? null : Reach.Read(from), Candidacy = from.IsAtEnd ? null : Candidacy.Read(from) };

    public Packer Write(Packer to)
    {
        to.Names(Members).Flag(Wants).Flag(Unsettled).Flag(Seat is not null);
        if (Seat is { } seat)
            seat.Group.Write(to).Id(seat.Life).Id(seat.Run).Byte((byte)seat.Weight).Long(seat.Began).Long(seat.Committed).Long(seat.LastTerm).Long(seat.Last);
        to.Id(SetBackRun);
        Reach?.Write(to);
        return Candidacy?.Write(to) ?? to;
    }
}

/// <summary>Another member that may have a log.</summary>
/// <param name="Heard">What it said last; null: nothing yet.</param>
/// <param name="Trouble">Why it has not answered the latest greeting; null: it has.</param>
internal sealed record Fellow(NodeName Name, Standing? Heard, string? Trouble)
{
    /// <inheritdoc cref="Reach.IsOuter"/>
    public bool IsOuter { get; init; }

    /// <summary>Only a route names it, and it has never been connected. It may belong to any cluster, or be an original.</summary>
    public bool IsUnmet { get; init; }

    /// <summary>What it has answered to the latest greeting; null: it has not.</summary>
    public Standing? Says => Trouble is null ? Heard : null;
}
