using Harper.Actors.Cluster;
using Harper.Actors.Data;
using Harper.Actors.Databases;
using Harper.Actors.Peers;
using Harper.Core.Commit;
using Harper.Core.Identity;

namespace Harper.Actors.Operations.Verification;

/// <summary>Fetches missing blob contents from whichever peer has them. One pass runs at a time.</summary>
internal sealed class BlobFetching(IDatabaseDirectory databases, BlobPeers peers)
{
    public const int PageSize = 1000;

    private const int MinPieceBytes = 16 << 10, MaxPieceBytes = 256 << 10;

    /// <summary>All peers share this name, so that one resumes what another has begun.</summary>
    private static readonly NodeName Via = new("blob repair");

    private readonly SemaphoreSlim _one = new(1);

    /// <summary>Shrinks after a failure, because a piece must cross the link within one connection.</summary>
    private int _pieceBytes = MaxPieceBytes;

    public IEnumerable<IDatabaseHandle> Incomplete => databases.All.Where(database => !database.Engine.Counts.MissingBlobsByTable.IsEmpty);

    /// <summary>Changes when another pass may achieve more than the last. Empty: nothing is missing, or no peer can be asked.</summary>
    public string Situation => string.Join(' ',
        from database in Incomplete
        let missing = database.Engine.Counts.MissingBlobs
        let received = database.Engine.ReceivedBlobs(Via).Values.Sum(bytes => (double)bytes)
        from peer in peers.Of(database.Name)
        select $"{database.Name}/{peer.Peer}/{missing}/{received}");

    public static IEnumerable<MissingBlob> Missing(IDatabaseEngine engine, MissingBlob? after = null)
    {
        while (true)
        {
            var page = engine.ReadMissingBlobs(after, PageSize);
            foreach (var blob in page) yield return blob;
            if (page.Count < PageSize) yield break;
            after = page[^1];
        }
    }

    public IEnumerable<string> Alarms() =>
        from database in Incomplete
        from table in database.Engine.Counts.MissingBlobsByTable
        select $"Blob contents are missing on this node: {table.Value} in {database.Name}.{table.Key}. It keeps asking its peers. "
            + "If no node has them, write or delete those records, which repair_blob_data lists";

    public async Task FetchAsync(IEnumerable<IDatabaseHandle> chosen, CancellationToken cancellation)
    {
        await _one.WaitAsync(cancellation).ConfigureAwait(false);
        try
        {
            foreach (var database in chosen.Where(database => database.RefusesWrites is null))
                foreach (var peer in peers.Of(database.Name)) await FetchAllAsync(database, peer, cancellation).ConfigureAwait(false);
        }
        finally
        {
            _one.Release();
        }
    }

    /// <summary>Equal rows do not make equal tables while either node lacks contents that they refer to.</summary>
    public async Task<TableVerdict> VerifyAsync(DatabaseName database, TableName table, TableVerdict verdict, CancellationToken cancellation)
    {
        if (verdict.State is not (TableVerdict.Equal or TableVerdict.Healed)) return verdict;
        if (databases.Find(database)?.Engine.Counts is not { HasBlobs: true } counts) return verdict;
        try
        {
            var theirs = await peers.CountMissingAsync(verdict.Peer, database, cancellation).ConfigureAwait(false);
            var (here, there) = (counts.MissingBlobsByTable.GetValueOrDefault(table), theirs.GetValueOrDefault(table.Value));
            var error = $"blob contents are missing, {here} here and {there} on {verdict.Peer}: run repair_blob_data on the node that lacks them";
            return here + there == 0 ? verdict : verdict with { State = TableVerdict.Differs, Error = error };
        }
        catch (PeerCallException failure)
        {
            return verdict with { State = TableVerdict.Failed, Error = $"its blob contents could not be checked: {failure.Message}" };
        }
    }

    private async Task FetchAllAsync(IDatabaseHandle database, PeerStatus peer, CancellationToken cancellation)
    {
        try
        {
            foreach (var blob in Missing(database.Engine)) await FetchOneAsync(database, peer, blob.Digest, cancellation).ConfigureAwait(false);
        }
        catch (PeerCallException)
        {
            // The alarm stays, and the next pass asks this peer again.
            _pieceBytes = MinPieceBytes;
        }
    }

    private async Task FetchOneAsync(IDatabaseHandle database, PeerStatus peer, string digest, CancellationToken cancellation)
    {
        var offset = database.Engine.ReceivedBlobs(Via).GetValueOrDefault(digest);
        while (await peers.ReadAsync(peer.Peer, database.Name, digest, offset, _pieceBytes, cancellation).ConfigureAwait(false) is var (content, length))
        {
            var piece = new BlobPiece(digest, offset, content.IsEmpty || offset + content.Length >= length, null, content);
            var request = new CommitRequest.LooseBlob(Via, piece) { IsAwaited = true, Bytes = content.Length };
            await database.CommitOrThrowAsync<CommitResult.Applied>(request).ConfigureAwait(false);
            _pieceBytes = Math.Min(MaxPieceBytes, _pieceBytes + MinPieceBytes);
            if (peer.Plan.Options.Rate is > 0 and var rate)
                await Task.Delay(TimeSpan.FromSeconds((double)content.Length / rate), cancellation).ConfigureAwait(false);
            if (piece.IsLast) return;
            offset += content.Length;
        }
    }
}
