using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using Harper.Actors.Membership;
using Harper.Actors.Operations.Verification;
using Harper.Actors.Peers;
using Harper.Core.Identity;
using Harper.Core.Membership;
using Harper.Core.Operations;
using Harper.Core.Sessions;
using Harper.Core.Time;

namespace Harper.Actors.Cluster;

/// <summary>The other members of the cluster, for work that goes from node to node: deployments, restarts, comparisons, clocks and the overview.</summary>
public sealed class OtherNodes(MembershipView view, PeerBoard board, PeerCalls calls, IClock clock) : IVerificationPeers
{
    /// <summary>While clients write, a peer that keeps up is still a moment behind.</summary>
    private const double KeepingUpMs = 1000;

    /// <summary>An original may leave its last transactions unconfirmed until the next write. After so long a silence nothing more will come of it.</summary>
    private const double SilentMs = 15_000;

    private static readonly TimeSpan AskDeadline = TimeSpan.FromSeconds(60);

    /// <summary>How objects are written as operations and answers.</summary>
    public static JsonSerializerOptions Json => field ??= new()
    {
        PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseLower, DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull, Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
    };

    public NodeName Self => view.Settings.Self;

    /// <summary>Set by the simulator, which has no sockets.</summary>
    internal Func<NodeName, byte[], TimeSpan, CancellationToken, Task<JsonElement>>? Network { get; init; }

    internal BlobPeers Blobs => new(board, this);

    /// <summary>Completes when the members are known after a start.</summary>
    public Task Ready => view.Ready;

    public IReadOnlyList<NodeName> All => [.. view.Current.Plan.Peers.Values.Where(peer => peer.Record is not null).Select(peer => peer.Peer)];

    /// <summary>The members that may decide for the cluster: no originals, and no leaves.</summary>
    internal IEnumerable<NodeName> Deciding => All.Where(peer => !IsOriginal(peer) && view.Current.Plan.Find(peer) is not { IsLeaf: true });

    /// <summary>Unknown until the peer has connected once.</summary>
    public PeerKind KindOf(NodeName peer) => SocketsOf(peer).Select(socket => socket.PeerKind).FirstOrDefault(kind => kind != PeerKind.Unknown);

    public bool IsOriginal(NodeName peer) => KindOf(peer).Dialect.KnowsOurOperations == false;

    /// <summary>The number of an open connection, which changes when the peer was away; null: none is open.</summary>
    public int? ConnectionWith(NodeName peer) => board.Find(peer)?.Databases.Values
        .Min(database => database.Connected ? database.Receiving?.Number : database.Sending is { Connected: true } sending ? sending.Number : null);

    /// <inheritdoc cref="PeerBoard.BehindFor"/>
    internal TimeSpan? BehindFor(NodeName peer) => board.BehindFor(peer);

    /// <summary>Whether the directions let the records of a table come from the peer.</summary>
    public bool Receives(NodeName peer, DatabaseName database, TableName table) =>
        view.Current.Plan.Find(peer)?.Dialled.Any(link => link.Database == database && link.Receives.Allows(table)) == true;

    /// <summary>Whether all rows of all tables of a database come from the peer.</summary>
    internal bool ReceivesAll(NodeName peer, DatabaseName database) =>
        view.Current.Plan.Find(peer)?.Dialled.Any(link => link.Database == database && link.Rows is null && link.Receives == TableFilter.All) == true;

    /// <summary>Why this node and its peers are not in step; null: all are connected, and none is behind.</summary>
    public string? WhyNotInStep() => !Ready.IsCompleted ? $"{Self} is starting" : (
        from peer in view.Current.Plan.Peers.Values
        where peer.Record is not null
        from link in peer.Links.Values
        let status = board.Find(peer.Peer)?.Databases.GetValueOrDefault(link.Database.Value)
        let problem = peer.Dialled.Contains(link) && status is not { Connected: true } ? $"{Self} is not connected to {peer.Peer}"
            : IsBehind(status?.Receiving) ? $"{Self} is behind {peer.Peer}"
            : IsBehind(status?.Sending) && !IsSilentOriginal(status?.Sending) ? $"{peer.Peer} is behind {Self}"
            // An original cannot be asked whether it has dialled again.
            : IsOriginal(peer.Peer) && !link.Sends.IsNone && status?.Sending is not { Connected: true } ? $"{peer.Peer} is not connected to {Self}" : null
        where problem is not null
        select $"{problem} in the database '{link.Database}'").FirstOrDefault();

    /// <exception cref="PeerCallException">The peer cannot be reached, or answers with an error.</exception>
    public Task<JsonElement> CallAsync(NodeName peer, object operation, TimeSpan deadline, CancellationToken cancellation)
    {
        var request = operation as byte[] ?? JsonSerializer.SerializeToUtf8Bytes(operation, Json);
        if (Network is not null) return Network(peer, request, deadline, cancellation);
        return UrlOf(peer) is { } url
            ? calls.CallAsync(url, null, request, deadline, cancellation)
            : Task.FromException<JsonElement>(new PeerCallException("no address is known"));
    }

    /// <summary>The same, but returns the failure. The answer is then undefined.</summary>
    internal async Task<(JsonElement Answer, PeerCallException? Failure)> TryCallAsync(
        NodeName peer, object operation, TimeSpan deadline, CancellationToken cancellation)
    {
        try
        {
            return (await CallAsync(peer, operation, deadline, cancellation).ConfigureAwait(false), null);
        }
        catch (PeerCallException failure)
        {
            return (default, failure);
        }
    }

    /// <summary>Runs an operation on all at once, and returns the list <c>replicated</c> of an answer.</summary>
    public Task<JsonObject[]> CallAllAsync(object operation, TimeSpan deadline, CancellationToken cancellation)
    {
        var request = JsonSerializer.SerializeToUtf8Bytes(operation, Json);
        return Task.WhenAll(All.Select(async peer =>
        {
            JsonObject answer;
            try
            {
                answer = JsonObject.Create(await CallAsync(peer, request, deadline, cancellation).ConfigureAwait(false))!;
            }
            catch (PeerCallException failure)
            {
                answer = new JsonObject { ["status"] = "failed", ["reason"] = failure.Message };
                if (failure.Answered) answer["refused"] = true;
            }
            answer["node"] = peer.Value;
            return answer;
        }));
    }

    /// <summary>Runs an operation on one peer for a caller of this node.</summary>
    /// <exception cref="OperationError">502: the peer cannot be reached or refuses.</exception>
    internal async Task<JsonElement> AskAsync(NodeName peer, ReadOnlyMemory<byte> operation, CancellationToken cancellation)
    {
        var url = UrlOf(peer) ?? throw new OperationError(502, $"no address of {peer} is known");
        try
        {
            return await calls.CallAsync(url, null, operation, AskDeadline, cancellation).ConfigureAwait(false);
        }
        catch (PeerCallException failure)
        {
            throw new OperationError(502, failure.Message);
        }
    }

    Task<JsonElement> IVerificationPeers.CallAsync(NodeName peer, ReadOnlyMemory<byte> operation, CancellationToken cancellation) =>
        AskAsync(peer, operation, cancellation);

    IReadOnlyList<NodeName> IVerificationPeers.Of(DatabaseName database, TableName table, bool inStep) =>
        [.. BothWays(database, table).Where(peer => HasDigests(peer, database) && (!inStep || IsIdle(peer, database)))];

    IReadOnlyList<NodeName> IVerificationPeers.Originals(DatabaseName database, TableName table) =>
        [.. BothWays(database, table).Where(peer => !HasDigests(peer, database))];

    bool IVerificationPeers.IsIdle(NodeName peer, DatabaseName database) => IsIdle(peer, database);

    bool IVerificationPeers.SharesAll(NodeName peer, DatabaseName database) => view.Current.Plan.Find(peer)?.Dialled
        .Any(link => link.Database == database && link.Rows is null && link.Receives == TableFilter.All && link.Sends == TableFilter.All) == true;

    private Uri? UrlOf(NodeName peer) => view.Current.Plan.Find(peer)?.Url is { } text && PeerAddress.TryParseUrl(text, out var url, out _) ? url : null;

    private IEnumerable<NodeName> BothWays(DatabaseName database, TableName table) => view.Current.Plan.Peers.Values
        .Where(peer => peer.Dialled.Any(link => link.Database == database && link.Receives.Allows(table) && link.Sends.Allows(table)))
        .Select(peer => peer.Peer);

    /// <summary>A peer that never connected counts as a node of this system: the comparison then fails and says why.</summary>
    private bool HasDigests(NodeName peer, DatabaseName database) =>
        board.Find(peer)?.Databases.GetValueOrDefault(database.Value)?.Receiving?.PeerKind.Dialect.KnowsOurOperations != false;

    private bool IsIdle(NodeName peer, DatabaseName database) =>
        board.Find(peer)?.Databases.GetValueOrDefault(database.Value) is
            { Connected: true, Receiving: { LagMs: 0, PendingTransactions: 0, Copying: false }, Sending: null or { PendingTransactions: 0, Copying: false } };

    internal static bool IsBehind(ConnectionStatus? socket) => socket is { Connected: true } and ({ Copying: true } or { LagMs: > KeepingUpMs });

    internal bool IsSilentOriginal(ConnectionStatus? sending) =>
        sending is { PeerKind.Dialect.Sending.ConfirmsAll: false, Copying: false, SendingPosition: null, LagMs: > SilentMs } && clock.NowMs - (sending.LastProgressAt ?? 0) > SilentMs;

    private IEnumerable<ConnectionStatus> SocketsOf(NodeName peer) =>
        board.Find(peer)?.Databases.Values.SelectMany(database => (ConnectionStatus?[])[database.Receiving, database.Sending]).OfType<ConnectionStatus>() ?? [];
}
