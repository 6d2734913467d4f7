using System.Text.Json;
using Harper.Core.Identity;
using Harper.Core.Permissions;

namespace Harper.Actors.Operations;

/// <summary>The caller of an operation. <see cref="Node"/> names a peer that was identified as a node of the cluster; it may run internal operations.</summary>
public sealed record Caller(string? User, bool SuperUser, string? Node = null)
{
    private Kept _kept;

    /// <summary>What the user's role allowed when the call came in. For a super_user it is not used.</summary>
    public RolePermission Role { get; init; } = RolePermission.None;

    /// <summary>A caller that has not logged in.</summary>
    public static readonly Caller Nobody = new(null, SuperUser: false);

    /// <summary>The cookie session that the call came in, if any.</summary>
    public string? Session { get; init; }

    /// <summary>The bearer token of a call that could not be logged in with it; <c>refresh_operation_token</c> takes it as the refresh token.</summary>
    public string? Bearer { get; init; }

    /// <summary>The token with which a node asks to be let in. Such a caller may do nothing else.</summary>
    internal Actors.Cluster.JoinTokens.Issued? Joins { get; init; }

    /// <summary>The address from which a caller with a token has come.</summary>
    internal System.Net.IPAddress? JoinsFrom { get; init; }

    /// <summary>The address of a user who has logged in at the replication port.</summary>
    internal System.Net.IPAddress? PeerAddress { get; init; }

    /// <summary>Null: the caller is a stored user, a node or the node's own code.</summary>
    internal Pass? Pass { get; init; }

    /// <summary>The claims of the caller's token or key, as an object; null: it has none. Two callers of one name may have different claims.</summary>
    internal JsonElement? Claims { get; init => (field, _kept) = (value, default); }

    /// <summary>Says which rows the caller may use; null: all.</summary>
    internal RuleBinding? Rules =>
        RulesOfAsker ?? (SuperUser ? null : _kept.Rules is { } known && known.IsOf(Role, User) ? known : (_kept = new(new(Role, User, Claims))).Rules);

    private RuleBinding? RulesOfAsker { get; init; }

    /// <summary>True: the caller acts for another user or role.</summary>
    public bool Acting { get; init; }

    /// <summary>The name of the call's one transaction; null: it has none.</summary>
    internal Core.Agreement.WriteName? WriteName { get; init; }

    /// <summary>The session of the request, for reads of routed tables; null: it has none, or the node has no such table.</summary>
    internal Callers.SessionReads? Seen { get; init; }

    internal Core.Agreement.ReadMode ReadMode { get; init; }

    /// <summary>The leased tables that the request must not read, because this node could not make sure that they are current.</summary>
    internal IReadOnlySet<(DatabaseName Database, TableName Table)>? StaleTables { get; init; }

    public bool IsNobody => User is null && !SuperUser && Node is null;

    /// <summary>What the caller may do with a table, and which attributes of its records it sees.</summary>
    public TablePermission On(DatabaseName database, TableName table) => SuperUser ? TablePermission.Everything : Role.On(database, table);

    /// <summary>Which databases, tables and attributes the caller sees in descriptions.</summary>
    public RolePermission Sight => SuperUser ? RolePermission.Super : Role;

    /// <summary>The same caller while it works for another, whose rules by row then hold for it.</summary>
    internal Caller HeldTo(RuleBinding? rules) => rules is null ? this : this with { RulesOfAsker = rules };

    /// <summary>Takes no part in the equality of callers.</summary>
    private readonly record struct Kept(RuleBinding? Rules)
    {
        public bool Equals(Kept other) => true;

        public override int GetHashCode() => 0;
    }
}
