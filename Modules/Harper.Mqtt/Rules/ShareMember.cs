using System.Collections.Immutable;
using Harper.Core.Permissions;
using Harper.Core.Records;
using Harper.Core.Residency;

namespace Harper.Core.Mqtt;

/// <summary>
/// The time for which one connection was a member of a shared subscription. The version of a message and these times say whose it is, so all nodes choose
/// the same member without asking each other, also long afterwards.
/// </summary>
/// <param name="Group">The filter, with the name of the share.</param>
internal sealed record ShareMember(string Group, string Client, string Node, double Since)
{
    /// <summary>How long the row of a session that came back at the last moment may take to be known.</summary>
    private const double ReturnMs = 500;

    private const double AbandonedMs = 600_000;

    /// <summary>When the connection ended; null: it has not.</summary>
    public double? Until { get; init; }

    /// <summary>When the subscription ends, which a durable session keeps beyond its connection; null: not known yet.</summary>
    public double? Left { get; init; }

    public uint ExpirySeconds { get; init; }

    /// <summary>Null: a node of an earlier version wrote the row.</summary>
    public ShareBacklog? Backlog { get; init; }

    /// <summary>The places of its backlog when the connection ended, from which heirs move on. Every later message lies after them.</summary>
    public ImmutableDictionary<string, string>? PlacesAtEnd { get; init; }

    /// <summary>The tables and whole databases that the member's role may read, exported or not. It draws no messages of others. Null: all.</summary>
    public HashSet<string>? Reads { get; init; }

    /// <summary>A short name for this member in the rows of others.</summary>
    public long Mark => (long)(StableHash.Mix(BitConverter.DoubleToUInt64Bits(Since) ^ StableHash.Of(Client)) >> 16);

    /// <summary>When its backlog goes to another member; null: not known yet.</summary>
    public double? PassesOnAt => Left + (ExpirySeconds > 0 ? ReturnMs : 0);

    /// <summary>The member that gets a message: one that was connected, or else one whose session waits. Null: the group had no member.</summary>
    /// <remarks>Each member draws a lot, and the highest wins. So a reader that lacks a member's row may take too many messages, but never too few.</remarks>
    public static ShareMember? Chosen(IEnumerable<ShareMember> members, Stamp stamp, int index, TopicTable? table = null)
    {
        var message = StableHash.Mix(BitConverter.DoubleToUInt64Bits(stamp.Version) ^ StableHash.Of(stamp.Origin.Value)) + (ulong)index;
        (bool IsConnected, ulong Lot) best = default;
        ShareMember? chosen = null;
        string? name = null;
        foreach (var member in members)
        {
            if (stamp.Version < member.Since || stamp.Version >= member.Left) continue;
            if (table is not null && member.Reads is not null && !member.MayRead(name ??= NameOf(table))) continue;
            var drawn = (!(stamp.Version >= member.Until), StableHash.Mix(StableHash.Mix(message) ^ StableHash.Of(member.Client)));
            if (chosen is null || drawn.CompareTo(best) > 0) (best, chosen) = (drawn, member);
        }
        return chosen;
    }

    public static string NameOf(TopicTable table) => $"{table.Database}/{table.Name}";

    /// <inheritdoc cref="Reads"/>
    public static HashSet<string>? ReadsOf(RolePermission role) => role.SuperUser || role.StructureUser ? null :
    [
        .. role.StructureDatabases,
        .. role.Tables.Where(each => each.Value.Granted.HasFlag(Grants.Read)).Select(each => $"{each.Key.Database}/{each.Key.Table}"),
    ];

    /// <summary>The members that are not connected and whose backlog neither a later connection nor an heir has finished, the first to leave first.</summary>
    public static ShareMember[] Unsettled(IEnumerable<ShareMember> members)
    {
        var ofClient = members.ToLookup(member => member.Client);
        return
        [
            .. from rows in ofClient
               let open = rows.Where(row => row is { Left: not null, Backlog.IsSettled: false }).ToList()
               where open.Count > 0
               let newest = rows.Where(row => row.Backlog is not null).GroupBy(row => row.Backlog!.From)
                   .ToDictionary(same => same.Key, same => same.Max(row => row.Since))

               // A node of an earlier version goes on with a session without saying so: its row begins where the one before it ends.
               let unknown = rows.Where(row => row.Backlog is null).Select(row => row.Since).ToHashSet()
               from row in open
               where newest[row.Backlog!.From] == row.Since && !unknown.Contains(row.Left!.Value)
               orderby row.Left
               select row,
        ];
    }

    /// <summary>The member that takes on backlogs: the one that has been connected longest. One that joins never takes that from another.</summary>
    /// <param name="table">Asks for the heir of a backlog with this <see cref="ShareBacklog.Table"/>.</param>
    public static ShareMember? Heir(IEnumerable<ShareMember> members, double now, string? table = null) =>
        members.Where(member => member is { Until: null, Backlog: not null } && member.Since <= now && (table is null || member.MayRead(table)))
            .OrderBy(member => member.Since).ThenBy(member => member.Client, StringComparer.Ordinal).FirstOrDefault();

    /// <summary>The <see cref="ShareBacklog.From"/> of a session that goes on; null: its backlog has passed on, so it begins as a new member.</summary>
    public static double? ResumedFrom(IEnumerable<ShareMember> members, string client, double now) =>
        members.Where(member => member.Client == client && member.Since != member.Left).MaxBy(member => member.Since) is not { Backlog: { } backlog } last ? 0
        : last.Left <= now ? null : backlog.From;

    /// <summary>The rows for what members have left to others beyond their ends, and for which there is no row yet.</summary>
    public static List<ShareMember> Reclaimed(IEnumerable<ShareMember> leavers, IReadOnlyCollection<ShareMember> all, double now)
    {
        var ended = all.Where(member => member is { Until: not null, Backlog: not null }).ToLookup(member => member.Mark);
        var (known, rows) = (all.Where(member => member.Backlog?.Passed is not null).ToLookup(member => member.Client), new List<ShareMember>());
        var overtaken = from leaver in leavers
                        from left in leaver.Backlog?.LeftTo ?? []
                        from other in ended[left.Key]
                        where other.Until <= left.Value
                        let since = Math.Max(other.Until!.Value, leaver.Backlog!.Passed?.From ?? leaver.Backlog.From)
                        select (leaver, other, new PassedMessages(other.Client, since, left.Value));
        foreach (var (leaver, other, passed) in overtaken)
        {
            var earlier = known[leaver.Client].Concat(rows.Where(row => row.Client == leaver.Client));
            foreach (var open in passed.Without([.. earlier.Select(row => row.Backlog!.Passed!)]))
            {
                // The row is that of a member for no time, which draws no message. Its time only keeps its key apart.
                var at = now - rows.Count;
                var backlog = new ShareBacklog(at) { Places = other.PlacesAtEnd ?? other.Backlog!.Places, Passed = open };
                rows.Add(new ShareMember(leaver.Group, leaver.Client, leaver.Node, at) { Backlog = backlog, Until = at, Left = at });
            }
        }

        return rows;
    }

    /// <summary>Whether a message that this member's client has drawn belongs to its backlog.</summary>
    public bool Owes(Stamp stamp, int index) => Backlog!.Passed is not { } passed ? stamp.Version >= Backlog.From && stamp.Version < Left
        : stamp.Version >= passed.From && stamp.Version <= passed.Through
            && Chosen([new(Group, Client, Node, 0), new(Group, passed.To, Node, 0)], stamp, index)!.Client == passed.To;

    public bool MayRead(string table) => Reads is null || Reads.Contains(table) || Reads.Contains(table.Split('/')[0]);

    /// <summary>Its backlog in one table, as the row of a member for no time, which draws no message. Its time only keeps its key apart.</summary>
    public ShareMember PartIn(string table, IEnumerable<ShareMember> all, double at)
    {
        var taken = all.Where(member => member.Client == Client).Select(member => member.Since).ToHashSet();
        while (taken.Contains(at)) at--;
        var owed = Backlog!.Passed ?? new PassedMessages(Client, Backlog.From, Math.BitDecrement(Left!.Value));
        return new ShareMember(Group, Client, Node, at) { Backlog = Backlog with { From = at, Table = table, Passed = owed, LeftTo = null } }.Ended(at);
    }

    public bool Is(ShareMember other) => Client == other.Client && Since == other.Since;

    /// <summary>Whether it has stayed away for long, and a connected member would wait for messages at least as long as it does.</summary>
    public bool IsReplacedBy(ShareMember heir, double now) => Left > now && now - Until > AbandonedMs && heir.ExpirySeconds >= ExpirySeconds;

    /// <summary>The ends of a member only move to earlier times, and its backlog to later steps. So its rows may arrive in any order.</summary>
    public ShareMember MergedWith(ShareMember known) => this with
    {
        Until = Until is null || known.Until < Until ? known.Until : Until,
        PlacesAtEnd = Until is null || known.Until < Until ? known.PlacesAtEnd : PlacesAtEnd,
        Left = Left is null || known.Left < Left ? known.Left : Left,
        Backlog = Backlog is null || known.Backlog?.Step > Backlog.Step ? known.Backlog : Backlog,
    };

    public ShareMember After(ShareBacklog progress) => this with { Backlog = Backlog!.After(progress) };

    public ShareMember Disconnected(double at) => this with { Until = at, Left = at + (ExpirySeconds * 1000d), PlacesAtEnd = PlacesAtEnd ?? Backlog?.Places };

    public ShareMember Ended(double at) =>
        this with { Until = Math.Min(Until ?? at, at), Left = Math.Min(Left ?? at, at), PlacesAtEnd = PlacesAtEnd ?? Backlog?.Places };
}
