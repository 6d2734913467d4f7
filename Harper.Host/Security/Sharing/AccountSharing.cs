using System.Collections.Concurrent;
using System.Diagnostics;
using System.Text.Json;
using Harper.Actors.Cluster;
using Harper.Actors.Components;
using Harper.Actors.Node;
using Harper.Actors.Operations;
using Harper.Actors.Operations.Users;
using Harper.Actors.Peers;
using Harper.Actors.Users;
using Harper.Core.Components;
using Harper.Core.Identity;
using Harper.Core.Operations;
using Harper.Host.Composition;

namespace Harper.Host.Security.Sharing;

/// <summary>
/// Gives the operations that change users and roles their <c>replicated: true</c>, and adds the operation by which nodes offer each other such changes.
/// </summary>
internal sealed partial class AccountSharing : IOperationFamily
{
    private const string AsksForOffer = "fetch";

    private static readonly TimeSpan FetchDeadline = TimeSpan.FromSeconds(10), HeadStart = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan JoinersDeadline = TimeSpan.FromSeconds(30), BeforeNextTry = TimeSpan.FromMilliseconds(250);

    private readonly bool _isAllowed;
    private readonly NodeComposition _node;
    private readonly UserParts _parts;
    private readonly SharedAccountTable _table;
    private readonly AccountOffers _offers;
    private readonly AccountIntake _intake;
    private readonly ILogger _log;
    private int _catchesUp;
    private volatile bool _hasFetched;

    /// <param name="isAllowed">This node takes users and roles from others.</param>
    public AccountSharing(NodeComposition node, UserParts parts, bool isAllowed, ILoggerFactory loggers)
    {
        (_node, _parts, _isAllowed, _log) = (node, parts, isAllowed, loggers.CreateLogger<AccountSharing>());
        _table = new SharedAccountTable(node.Running.Databases, node.Running.Services.Clock);
        _offers = new AccountOffers(_table, node.Cluster.Others, node.Cluster.Missed);
        _intake = new AccountIntake(isAllowed, parts.Users, parts.Changes, _table, node.Running.Services.Clock, loggers.CreateLogger<AccountIntake>());
        _table.Changed += StartCatchUp;
        if (_table.Exists) StartCatchUp();
    }

    public IEnumerable<OperationEntry> Entries => [new(AccountIntake.Operation, OperationAccess.Node, AnswerAsync)];

    /// <summary>A change is for all nodes unless its call says otherwise.</summary>
    public bool IsDefault { get; init; }

    /// <summary>
    /// Lets a peer offer its accounts now, so that a node that starts knows all users before it is ready. Peers that are away offer theirs when they return.
    /// </summary>
    /// <param name="hasJoined">The node has no users of the cluster at all, and its peers may not know it yet. So it asks again.</param>
    public async Task FetchAsync(bool hasJoined, CancellationToken cancellation)
    {
        var began = Stopwatch.GetTimestamp();
        while (IsDefault && _isAllowed)
        {
            await _node.Cluster.Others.Ready.WaitAsync(cancellation).ConfigureAwait(false);
            if (await AskPeersAsync(cancellation).ConfigureAwait(false) is not { } failure || !hasJoined) break;
            if (Stopwatch.GetElapsedTime(began) > JoinersDeadline)
            {
                LogNotFetched(_log, failure);
                break;
            }

            await Task.Delay(BeforeNextTry, cancellation).ConfigureAwait(false);
        }

        _hasFetched = true;
    }

    /// <summary>Returns any other family as it is.</summary>
    public IOperationFamily Around(IOperationFamily family) =>
        family is UserOperations or RoleOperations or ApiKeyOperations ? new Family([.. family.Entries.Select(Around)]) : family;

    /// <summary>Ends with the first peer that knows all accounts and has offered them.</summary>
    /// <returns>Why none has, if another try may succeed.</returns>
    private async Task<string?> AskPeersAsync(CancellationToken cancellation)
    {
        var (others, failures, isDone) = (_node.Cluster.Others, new ConcurrentQueue<string>(), false);
        var peers = others.All;
        using var ends = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        ends.CancelAfter(FetchDeadline);
        var request = new Dictionary<string, object> { ["operation"] = AccountIntake.Operation, [ReplicatedFlag.Name] = false, [AsksForOffer] = true };
        await Task.WhenAll(peers.Select(async (peer, place) =>
        {
            await Task.Delay(place * HeadStart, ends.Token).ConfigureAwait(false);
            try
            {
                // A peer that takes no accounts has only its own.
                var answer = await others.CallAsync(peer, request, FetchDeadline, ends.Token).ConfigureAwait(false);
                if (answer.Deserialize<IntakeAnswer>(OtherNodes.Json)?.Known is null) return;
                isDone = true;
                await ends.CancelAsync().ConfigureAwait(false);
            }
            catch (PeerCallException failure)
            {
                if (!failure.SaysUnknown(AccountIntake.Operation) && !others.IsOriginal(peer)) failures.Enqueue($"{peer}: {failure.Message}");
            }
        })).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return isDone ? null
            : peers.Count == 0 ? "no member is known yet"
            : ends.IsCancellationRequested ? "no member has answered in time"
            : failures.IsEmpty ? null : string.Join("; ", failures);
    }

    private OperationEntry Around(OperationEntry entry) => !ReplicatedFlag.ChangesAccounts(entry.Name) ? entry : entry with
    {
        ReadsReplicated = true,
        Run = (call, cancellation) => IsForAll(call.Operation, call.Fields) ? RunOnAllAsync(call, cancellation) : entry.Run(call, cancellation),
    };

    private bool IsForAll(string operation, OperationFields fields) => fields.IsGiven(ReplicatedFlag.Name)
        ? fields.Flag(ReplicatedFlag.Name)
        : IsDefault || ReplicatedFlag.ChangesKeys(operation) || (fields.Text("username") is { Length: > 0 } name && _parts.Users.Find(name) is { IsKey: true });

    private async ValueTask<OperationAnswer> AnswerAsync(OperationCall call, CancellationToken cancellation)
    {
        var (isAsked, knowsAll) = (call.Fields.Flag(AsksForOffer), _hasFetched);
        if (isAsked && call.Caller.Node is { } peer && _table.Exists
            && await _offers.OfferAsync(new NodeName(peer), cancellation).ConfigureAwait(false) != OfferResult.Taken)
            throw new OperationError(502, $"{peer} did not take all users and roles");
        if (isAsked && !knowsAll) throw new OperationError(503, "this node may lack users and roles, since it is starting: ask another too");
        return await _intake.AnswerAsync(call, cancellation).ConfigureAwait(false);
    }

    private async ValueTask<OperationAnswer> RunOnAllAsync(OperationCall call, CancellationToken cancellation)
    {
        var others = _node.Cluster.Others;
        await others.Ready.WaitAsync(cancellation).ConfigureAwait(false);
        if (_node.Cluster.Life.Facts.Refusal is { } refusal)
            throw new OperationError(503, $"{refusal}. With 'replicated': false the change is for this node alone") { Case = WriteCase.Unavailable };
        var store = new SharingUserStore(_parts.Users, _table, call, others.Self, _node.Running.Services.Clock);
        var answer = await EntriesOver(store).First(entry => entry.Name == call.Operation).Run(call, cancellation).ConfigureAwait(false);
        var changed = store.Changed
            ?? throw OperationError.NotFound($"User {call.Fields.Text("username")} does not exist on this node, so no node was changed");
        return await OperationDispatcher.ForwardAsync(answer, call, _offers.For(changed), cancellation).ConfigureAwait(false);
    }

    private IEnumerable<OperationEntry> EntriesOver(IUserStore store) => new UserOperations(store, _parts.Changes).Entries
        .Concat(new ApiKeyOperations(store, _parts.Changes, _node.Running.Services.Clock).Entries)
        .Concat(new RoleOperations(store, _parts.Changes, _node.Running.Databases, _parts.IsOperation).Entries);

    /// <summary>The actor has a timer, so a node starts it only when it has something to offer.</summary>
    private void StartCatchUp()
    {
        if (Interlocked.Exchange(ref _catchesUp, 1) == 0)
            _ = _node.Running.AdoptAsync(CatchUpActor.Props(_offers, _node.Cluster.Others, _node.Running.Services.Clock), NodePaths.Accounts);
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "This node serves without the users of its cluster, until a peer offers them: {Reason}")]
    private static partial void LogNotFetched(ILogger log, string reason);

    private sealed record Family(IEnumerable<OperationEntry> Entries) : IOperationFamily;
}
