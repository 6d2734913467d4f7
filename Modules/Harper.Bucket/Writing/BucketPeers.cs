using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Text.Json;
using Harper.Actors.Cluster;
using Harper.Core.Buckets;
using Harper.Core.Identity;
using Harper.Core.Membership;

namespace Harper.Actors.Buckets;

/// <summary>What nodes tell each other of their chains, as a question and as its answer.</summary>
/// <param name="Chain">Null: the node writes none.</param>
/// <param name="Named">When its bucket was named; 0: it has none.</param>
internal sealed record BucketWord(string? Chain, string? Url, double Mark, double Named, bool HasUsers)
{
    /// <summary>That of the chain.</summary>
    public string? Era { get; init; }

    /// <summary>The other node's mark should reach this time.</summary>
    public double Wanted { get; init; }

    /// <summary>Why the node takes no bucket from the other; null: it does.</summary>
    public string? Refusal { get; init; }
}

/// <summary>
/// Tells the other members of this node's chain and of the bucket. A moment is whole only when all marks have reached it, so after a write it asks the idle
/// ones to renew theirs. Any thread may use it.
/// </summary>
internal sealed class BucketPeers(BucketParts parts)
{
    public const string Operation = "exchange_bucket";

    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(10);

    private readonly ConcurrentDictionary<NodeName, BucketWord> _heard = new();
    private readonly ConcurrentDictionary<NodeName, (int? Connection, BucketWord Word)> _told = new();
    private readonly ConcurrentDictionary<NodeName, Task> _calls = new();
    private double _owed;

    public string? Url { get; set; }

    /// <summary>The last word of each member that has answered.</summary>
    public IEnumerable<KeyValuePair<NodeName, BucketWord>> Heard => _heard.IntersectBy(parts.Others.All, each => each.Key);

    public IEnumerable<NodeName> Present => parts.Others.All.Where(peer => !parts.Others.IsOriginal(peer) && parts.Others.ConnectionWith(peer) is not null);

    public static bool Differ(ChainHead one, ChainHead other) => !one.Peers.ToHashSet().SetEquals(other.Peers) || !one.Removed.SetEquals(other.Removed);

    public void Owe(double time) => Volatile.Write(ref _owed, time);

    public void Hear(NodeName peer, BucketWord word) => _heard[peer] = word.Chain is { } id && !ObjectNames.IsChain(id) ? word with { Chain = null } : word;

    /// <summary>Whoever has the passphrase can read all. So it passes only between nodes that give each other all their data anyway.</summary>
    public bool SharesAll(NodeName peer)
    {
        var known = parts.Members.Current;
        if (known.Settings.IsLeaf || known.Plan.Find(peer) is not { IsLeaf: false, Record: not null }) return false;

        // Databases that do not exist yet count too. The last name stands for those that no direction names.
        var names = parts.Node.Databases.All.Select(database => database.Name).Union([DatabaseName.Data, new DatabaseName("/any")])
            .Where(name => !name.IsSystem && known.Settings.Databases.Includes(name)).ToList();
        return names.Count > 0 && names.TrueForAll(name =>
            known.LinkWith(peer, new LocalDatabase(name, [])) is { Rows: null } link && link.Sends.And(link.Receives) == TableFilter.All);
    }

    public ChainHead Describe(ChainHead head)
    {
        var peers = parts.Others.All.ToImmutableDictionary(peer => peer.Value, peer =>
        {
            var (before, word) = (head.Peers.GetValueOrDefault(peer.Value), _heard.GetValueOrDefault(peer));
            var isAway = parts.Others.ConnectionWith(peer) is null;
            return word is null || (word.Chain is null ? word.Url == Url : word.Era != head.Era)
                ? new ChainPeer(before?.Chain, before?.IsElsewhere == true, isAway)
                : new ChainPeer(word.Chain, word.Url != Url, isAway);
        });
        return head with
        {
            Peers = peers,
            Removed = [.. parts.Members.Current.Records.Removed.Select(name => name.Value)],
            Known = head.Known.Union(peers.Values.Select(peer => peer.Chain).OfType<string>()),
        };
    }

    /// <summary>Calls the members for which there is news, without waiting for them.</summary>
    public void Tell(BucketWord own, BucketNaming? offer, CancellationToken cancellation)
    {
        own = own with { Wanted = Volatile.Read(ref _owed) };
        foreach (var peer in Present.Where(peer => _calls.GetValueOrDefault(peer)?.IsCompleted != false && HasNews(peer, own, offer)))
            _calls[peer] = CallAsync(peer, own, offer, cancellation);
    }

    /// <returns>Why the peer does not have the bucket; null: it has it.</returns>
    public async Task<string?> CallAsync(NodeName peer, BucketWord word, BucketNaming? offer, CancellationToken cancellation)
    {
        var (connection, isTrusted) = (parts.Others.ConnectionWith(peer), SharesAll(peer));
        try
        {
            var request = new { Operation, word, Secret = isTrusted && !(_heard.GetValueOrDefault(peer)?.Named >= offer?.Changed) ? offer : null };
            var answer = (await parts.Others.CallAsync(peer, request, Deadline, cancellation).ConfigureAwait(false)).Deserialize<BucketWord>(OtherNodes.Json)!;
            Hear(peer, answer);
            _told[peer] = (connection, word);
            return answer.Url == word.Url ? null : answer.Refusal ?? "it gets no passphrase, because it may not have all data of this node";
        }
        catch (PeerCallException failure)
        {
            if (!failure.Answered || failure.AsksForAnotherTry) return $"{failure.Message}. It gets the bucket when it is back";
            _heard[peer] = new BucketWord(null, null, 0, 0, false) { Refusal = failure.Message };
            _told[peer] = (connection, word);
            return failure.Message;
        }
    }

    private bool HasNews(NodeName peer, BucketWord own, BucketNaming? offer)
    {
        if (!_told.TryGetValue(peer, out var told) || told.Connection != parts.Others.ConnectionWith(peer)) return true;
        var heard = _heard[peer];
        if ((told.Word.Chain, told.Word.Named) != (own.Chain, own.Named) || (heard.Refusal is null && heard.Named < offer?.Changed && SharesAll(peer)))
            return true;

        // A late answer from before the peer's first segment may have replaced the news of its chain.
        if (heard is { Url: not null, Chain: null }) return true;

        // A peer that has written since renews its mark anyway.
        return heard.Chain is not null && Math.Max(heard.Mark, told.Word.Wanted) < own.Wanted
            && parts.Node.Databases.All.All(database => database.Name.IsSystem || database.Engine.Positions.Through.GetValueOrDefault(peer) < own.Wanted);
    }
}
