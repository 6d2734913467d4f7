using System.Text.Json;
using Harper.Actors.Cluster;
using Harper.Actors.Databases;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Reading;

namespace Harper.Actors.Peers;

/// <summary>Asks peers for the contents of blobs, and for those that they lack.</summary>
internal sealed class BlobPeers(PeerBoard board, OtherNodes others)
{
    private const string Operation = "exchange_blob";

    private static readonly TimeSpan ReadDeadline = TimeSpan.FromSeconds(30), ListDeadline = TimeSpan.FromSeconds(10);

    private static readonly MissingBlob BeforeAll = new(0, new string('f', 64));

    /// <summary>The connected peers that replicate the database in either direction. Harper nodes cannot be asked for a content.</summary>
    public List<PeerStatus> Of(DatabaseName database) =>
    [
        .. from peer in board.All
           where peer.IsReachable && !peer.Presence.IsPaused && !others.IsOriginal(peer.Peer)
           where peer.Plan.Links.TryGetValue(database, out var link) && !(link.Sends.IsNone && link.Receives.IsNone)
           select peer,
    ];

    /// <summary>Null: the peer lacks the content.</summary>
    /// <exception cref="PeerCallException">The peer does not answer.</exception>
    public async Task<BlobPart?> ReadAsync(NodeName peer, DatabaseName database, string file, long offset, int limit, CancellationToken cancellation)
    {
        var request = new { Operation, Database = database.Value, file, offset, limit };
        var answer = await others.CallAsync(peer, request, ReadDeadline, cancellation).ConfigureAwait(false);
        if (!answer.TryGetProperty("length", out var length)) return null;
        return new BlobPart(answer.GetProperty("content").GetBytesFromBase64(), length.GetInt64());
    }

    /// <summary>Why the peers still need this node. A content that this node lacks too is no reason, since it may be lost everywhere.</summary>
    public async Task<string[]> WhyNeededAsync(IEnumerable<IDatabaseHandle> databases, CancellationToken cancellation)
    {
        var asking = from database in databases
                     where database.Engine.Counts.HasBlobs
                     from peer in Of(database.Name)
                     where peer.Plan.NotDialled is null && peer.Plan.Record is not { IsLeaving: true }
                     select WhyNeededAsync(database, peer.Peer, cancellation);
        return [.. (await Task.WhenAll(asking).ConfigureAwait(false)).OfType<string>()];
    }

    /// <summary>Table → how many contents the peer lacks.</summary>
    /// <exception cref="PeerCallException">The peer does not answer.</exception>
    public async Task<Dictionary<string, long>> CountMissingAsync(NodeName peer, DatabaseName database, CancellationToken cancellation)
    {
        var answer = await ListAsync(peer, database, BeforeAll with { Table = int.MaxValue }, cancellation).ConfigureAwait(false);
        return answer.TryGetProperty("counts", out var counts) ? counts.Deserialize<Dictionary<string, long>>() ?? [] : [];
    }

    /// <summary>An earlier version ignores the last field, and returns no list.</summary>
    private Task<JsonElement> ListAsync(NodeName peer, DatabaseName database, MissingBlob after, CancellationToken cancellation)
    {
        var request = new { Operation, Database = database.Value, File = after.Digest, Offset = 0, MissingAfter = after.Table };
        return others.CallAsync(peer, request, ListDeadline, cancellation);
    }

    private async Task<string?> WhyNeededAsync(IDatabaseHandle database, NodeName peer, CancellationToken cancellation)
    {
        try
        {
            for (var after = BeforeAll; ;)
            {
                var answer = await ListAsync(peer, database.Name, after, cancellation).ConfigureAwait(false);
                if (!answer.TryGetProperty("missing", out var page) || page.Deserialize<MissingBlob[]>(OtherNodes.Json) is not [_, ..] missing) return null;
                using var view = database.OpenView();
                if (missing.Any(blob => view.ReadBlob(blob.Digest, long.MaxValue) is not null))
                    return $"{peer} lacks blob contents of '{database.Name}' that it has";
                after = missing[^1];
            }
        }
        catch (PeerCallException failure)
        {
            var isFinal = failure is { Answered: true, AsksForAnotherTry: false };
            return isFinal ? null : $"{peer} has not said whether it has all blob contents of '{database.Name}' ({failure.Message})";
        }
    }
}
