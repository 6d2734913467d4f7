namespace Harper.Core.Operations;

/// <summary>
/// Explains errors and alarms whose text cannot change, because programs may match it. Hints go by that text, which is
/// all that a peer or an older release passes on.
/// </summary>
internal static class MessageHints
{
    private const string Unavailable = "Strongly consistent tables and locks are unavailable";

    private const string Stalled = "Agreed tables and locks stand still";

    private const string FullDisk = "Enlarge the volume or free some space. Look first for unrelated files on that disk, "
        + "old backups, log files, and the copies of databases in '+set-aside-' folders. Otherwise, drop tables. "
        + "'harper delete_transaction_logs_before database=DATABASE table=ANY_TABLE timestamp=$(date +%s000)' empties a database's transaction log, "
        + "after which peers that lag need a full copy. Writes resume automatically. Until then, reads on this node may be stale, "
        + "and linearizable reads of strongly consistent tables, the default on the PostgreSQL port, can fail: use another node.";

    private const string HandIn = "run this on the removed node, with the credentials of a super_user of a member: "
        + """harper hand_in_writes hostname=MEMBER authorization='{"username": "USER", "password": "PASSWORD"}'""";

    private const string Renewal = "Run 'harper certificates' on that node to see the issuer. If the node issued it, "
        + "run 'harper certificates renew'. If you provided it, replace its files or run 'harper add_certificate'. "
        + "If a peer issued it, run this with the credentials of a super_user of that peer, and add verify_tls=false "
        + "if its CA certificate has expired here too: "
        + """harper add_node hostname=PEER force_signing=true authorization='{"username": "USER", "password": "PASSWORD"}'""";

    private const string Election = $"{Unavailable} until there is a Raft leader. Retry in a few seconds. "
        + "If this persists, run 'harper status', and start or reconnect the voters that are unreachable.";

    private const string FirstElection = $"{Unavailable} until the first Raft election, which needs the nodes named here. "
        + "Start or reconnect them, or run 'harper remove_node hostname=NAME force=true' for one that is permanently lost.";

    /// <summary>The first match counts, so causes come before their symptoms.</summary>
    private static readonly (string Text, string Hint)[] Remedies =
    [
        ("Writes go on by themselves when there are", FullDisk),
        ("The disk with the database folder", FullDisk),
        ("shows to its peers has expired", $"Peers reject this node until it has a valid certificate. {Renewal}"),
        ("certificate has expired (", "Run 'harper status' on both nodes. The one whose certificate has expired says how to renew it."),
        ("No member lets this node in", "Unless this node was renamed, check the certificates: "
            + "run 'harper status' on this node and on its peers, and look for one that has expired."),
        ("so run reset_consensus now", $"{Unavailable}, because the cluster has no quorum. The lost voters have been removed, "
            + "so run 'harper reset_consensus confirm=true' now, on one surviving node. That discards the writes that only they had."),
        ("there is no majority: ", $"{Unavailable}, because the cluster has no quorum. Start or reconnect the unreachable "
            + "voters. If they are running, check the network and wait: a slow link can cause this while a node catches up. "
            + "Only if they are permanently lost, run 'harper remove_node hostname=NAME force=true' for each, and "
            + "then 'harper reset_consensus confirm=true'. That discards the writes that only they had."),
        ("no hub can ask for it", $"{Unavailable}, because no hub with a quorum is reachable. "
            + "Start a hub, or repair the network to it. Eventually consistent tables still work."),
        ("may have a group already", FirstElection),
        ("the first decision needs", FirstElection),
        ("decided in a group of their own", $"{Unavailable}, because two clusters with separate Raft logs were joined. "
            + "Run 'harper reset_consensus confirm=true' on a node of the cluster whose log you want to keep."),
        ("cannot use its log in", $"{Unavailable}, because this node cannot use its Raft log. Check its disk."),
        ("let it decide alone", $"{Unavailable}, because this node is no longer a member."),
        ("too many requests wait", "The Raft leader is overloaded. Retry, or reduce the load."),
        (Stalled, Election),
        ("The cluster cannot decide now", Election),
        ("has not received all that the cluster has decided", "This node lags behind the Raft leader. If this persists, run 'harper status' on it: "
            + "a full disk or a broken link keeps it from applying changes. Use another node meanwhile."),
        ("hand_in_writes gives the cluster", $"Unless this node has drained, its unreplicated writes are lost until you {HandIn}"),
        ("gives up what only it has", $"With force=true, the node's unreplicated writes are lost unless you then {HandIn}"),
        ("This node is draining, and has waited", "Fix what the drain waits for. 'harper remove_node hostname=NAME cancel=true' keeps the node. "
            + "force=true removes it at once, without its unreplicated writes."),
        ("All holders of some records are away", "All replicas of a shard are down. Start one of them."),
        ("whole on no node that answers", "No reachable replica has these records. Start the nodes that are down."),
        ("do not count now", "A replica is down or being replaced. Do not stop more nodes until it is back."),
        ("Records have not moved for a minute", "Rebalancing has stalled. Check that all nodes can reach each other."),
        ("The quarantine of ", "These replicated transactions could not be applied. 'harper get_quarantine' shows why."),
        ("availability is set to Unavailable", "A joining node sets this status, and becomes available by itself when its copy is complete. "
            + "If an operator has set it, run 'harper clear_status id=availability' to receive traffic again."),
    ];

    private static readonly (string[] Texts, string Hint)[] Terms =
    [
        (["agreed table", "cluster agrees", "was agreed,", "agreement of the cluster"], "\"Agreed\" means strongly consistent."),
        (["ordinary table"], "An \"ordinary\" table is eventually consistent."),
        (["spread table", "spread record", "be spread"], "\"Spread\" means sharded."),
        (["routed table"], "A \"routed\" table is fully sharded."),
        ([" is strict", "strict table", "strict place"], "\"Strict\" means geo-pinned."),
        ([" holders", "last holder", "as a holder"], "A \"holder\" is a replica of a shard."),
        (["rule by row"], "A \"rule by row\" is a row-level security policy."),
        (["an original", "that original"], "An \"original\" is a Harper (Node.js) node."),
    ];

    /// <summary>Null if the message needs none.</summary>
    public static string? For(string message)
    {
        if (RemedyFor(message) is { } remedy) return remedy;
        var used = Terms.Where(term => term.Texts.Any(text => message.Contains(text, StringComparison.OrdinalIgnoreCase)));
        return string.Join(' ', used.Select(term => term.Hint)) is { Length: > 0 } terms ? terms : null;
    }

    public static string? RemedyFor(string message) =>
        Array.Find(Remedies, remedy => message.Contains(remedy.Text, StringComparison.Ordinal)).Hint;

    /// <summary>An alarm for a terminal, with its hint on a second line. The hint comes first where the alarm's own words are obscure.</summary>
    public static string WithHint(string message)
    {
        if (For(message) is not { } hint) return message;
        if (!message.StartsWith(Stalled, StringComparison.Ordinal)) return $"{message}\n  Hint: {hint}";
        var lead = hint.StartsWith(Unavailable, StringComparison.Ordinal) ? hint : $"{Unavailable}. {hint}";
        return $"{lead}\n  Alarm: {message}";
    }
}
