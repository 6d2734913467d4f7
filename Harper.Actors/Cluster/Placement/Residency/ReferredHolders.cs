using System.Collections.Concurrent;
using Harper.Actors.Membership;
using Harper.Actors.Transport;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Membership;
using Harper.Core.Operations;
using Harper.Core.Records;
using Harper.Core.Residency;
using Harper.Core.Wire.Control;
using Harper.Core.Wire.Dictionaries;

namespace Harper.Actors.Residency;

/// <summary>Asks for records that an original has placed on other nodes (rule 32): originals by GET_RECORD, ours for their rows. Safe for any thread.</summary>
internal sealed class ReferredHolders(MembershipView view, HolderPeers peers, Func<NodeName, Task<IPeerSocket>> dial)
{
    /// <summary>Each table has a socket of its own, because an original sends a table's structures only when their length differs from the last that it sent.</summary>
    private readonly ConcurrentDictionary<(NodeName Peer, SpreadTable Table), HolderLink<ReferredRecord>> _links = new();

    /// <summary>The peers from which this node may take records of the table, first those that answered last time.</summary>
    public List<NodeName> SourcesOf(SpreadTable table)
    {
        var (known, local) = (view.Current, LocalDatabase.Of(table.Database.Engine.Catalog));
        return
        [
            .. known.Plan.Peers.Values.Select(plan => plan.Peer).Where(peer => known.LinkWith(peer, local).Receives.Allows(table.Name))
                .OrderBy(peer => _links.GetValueOrDefault((peer, table))?.Failure is not null),
        ];
    }

    /// <summary>With neither record nor failure, the node has no such record.</summary>
    public async Task<(ReferredRecord? Record, string? Failure)> AskAsync(NodeName node, SpreadTable table, RecordKey key, TimeSpan patience, CancellationToken cancellation)
    {
        if (!peers.IsOriginal(node, table))
        {
            var question = table.Question(HolderTopic.Rows) with { Keys = [key] };
            var (rows, failure) = await table.AskAsync(node, question, bytes => HolderAnswer.ReadRows(bytes, question), patience, cancellation).ConfigureAwait(false);
            return (rows is [{ Row: { Alive: true } row }] ? new ReferredRecord(Counter.Visible(row), row.Latest.Version) : null, failure);
        }

        try
        {
            var link = _links.GetOrAdd((node, table), _ => LinkTo(node, table.Database.Name));

            // 4.7 remembers the table of an id, but v5 needs its name each time.
            return (await link.AskAsync(id => new ControlFrame.GetRecord(id, 1, key, table.Name), patience, cancellation).ConfigureAwait(false), null);
        }
        catch (OperationError failure)
        {
            return (null, failure.Message);
        }
    }

    /// <summary>A socket of its own on which an original is asked for the records of one table.</summary>
    public HolderLink<ReferredRecord> LinkTo(NodeName node, DatabaseName database) =>
        new(node, () => OpenAsync(node, database), () => new IncomingRecords().Take, socket => peers.Opened(socket));

    /// <summary>Closes the sockets for other tables than these, and those to nodes that have left.</summary>
    public void Keep(List<SpreadTable> tables)
    {
        foreach (var gone in _links.Keys.Where(each => !tables.Contains(each.Table) || view.Current.Plan.Find(each.Peer) is null))
            if (_links.TryRemove(gone, out var link)) link.Close();
    }

    private async Task<IPeerSocket> OpenAsync(NodeName node, DatabaseName database)
    {
        var socket = await dial(node).ConfigureAwait(false);
        try
        {
            await socket.SendAsync(ControlFrameCodec.Encode(new ControlFrame.PeerName(peers.Self, database, [])), CancellationToken.None).ConfigureAwait(false);
            return socket;
        }
        catch
        {
            await socket.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }
}
