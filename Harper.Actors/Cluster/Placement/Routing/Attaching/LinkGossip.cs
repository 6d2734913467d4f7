using System.Collections.Concurrent;
using System.Collections.Immutable;
using Harper.Actors.Residency;
using Harper.Core.Identity;
using Harper.Core.Routing;

namespace Harper.Actors.Routing;

/// <summary>Exchanges the <see cref="LinkState"/> of all nodes of one table, where node records alone do not give its centre. Safe for any thread.</summary>
internal sealed class LinkGossip(SpreadTable table)
{
    private readonly ConcurrentDictionary<NodeName, bool> _asked = new();
    private readonly Lock _lock = new();
    private ImmutableDictionary<NodeName, LinkState> _others = [];
    private LinkState? _own;

    public ImmutableDictionary<NodeName, LinkState> Others => Volatile.Read(ref _others);

    public ReadOnlyMemory<byte> Answer()
    {
        var now = table.Tables!.Peers.Around(table).Own;
        lock (_lock)
        {
            if (_own?.SaysTheSameAs(now) != true) _own = now with { Version = Math.Max(table.Now, _own?.Version + 1 ?? 0) };
            return LinkState.Write(Others.Values.Append(_own));
        }
    }

    public List<Task> Poll(ImmutableArray<NodeName> peers, CancellationToken cancellation)
    {
        if (peers.IsEmpty) Volatile.Write(ref _others, Others.Clear());
        return [.. peers.Where(peer => _asked.TryAdd(peer, true)).Select(peer => AskAsync(peer, cancellation))];
    }

    private async Task AskAsync(NodeName peer, CancellationToken cancellation)
    {
        try
        {
            var question = HubQuestions.Of(table, HubQuestions.Links, default);
            var heard = LinkState.Read(await table.Holders.AskAsync(peer, question, Attachment.Patience, cancellation).ConfigureAwait(false));

            // What this node said before a restart may be later than its clock.
            lock (_lock)
                if (heard.Find(state => state.Node == table.Self) is { } own && !(own.Version <= _own?.Version)) _own = own;
            if (ImmutableInterlocked.Update(ref _others, known => LinkState.Merge(known, heard.Where(state => state.Node != table.Self)))) table.Holders.Wake();
        }
        catch (Exception failure) when (failure is Core.Operations.OperationError or InvalidDataException or OperationCanceledException)
        {
            // What was heard last stays, and the next tick asks again.
        }
        finally
        {
            _asked.TryRemove(peer, out _);
        }
    }
}
