using Harper.Actors.Components;
using Harper.Actors.Node;
using Harper.Actors.Operations;
using Harper.Actors.Operations.Users;
using Harper.Actors.Users;
using Harper.Core.Operations;
using Harper.Host.Composition;

namespace Harper.Host.Security.Sharing;

/// <summary>
/// Gives the operations that change users and roles their <c>replicated: true</c>, and adds the operation by which nodes offer each other such changes.
/// </summary>
internal sealed class AccountSharing : IOperationFamily
{
    private readonly NodeComposition _node;
    private readonly UserParts _parts;
    private readonly SharedAccountTable _table;
    private readonly AccountOffers _offers;
    private readonly AccountIntake _intake;
    private int _catchesUp;

    /// <param name="isAllowed">This node takes users and roles from others.</param>
    public AccountSharing(NodeComposition node, UserParts parts, bool isAllowed, ILoggerFactory loggers)
    {
        (_node, _parts) = (node, parts);
        _table = new SharedAccountTable(node.Running.Databases, node.Running.Services.Clock);
        _offers = new AccountOffers(_table, node.Cluster.Others, node.Cluster.Missed);
        _intake = new AccountIntake(isAllowed, parts.Users, parts.Changes, _table, node.Running.Services.Clock, loggers.CreateLogger<AccountIntake>());
        _table.Changed += StartCatchUp;
        if (_table.Exists) StartCatchUp();
    }

    public IEnumerable<OperationEntry> Entries => [new(AccountIntake.Operation, OperationAccess.Node, _intake.AnswerAsync)];

    /// <summary>Returns any other family as it is.</summary>
    public IOperationFamily Around(IOperationFamily family) =>
        family is UserOperations or RoleOperations ? new Family([.. family.Entries.Select(Around)]) : family;

    private OperationEntry Around(OperationEntry entry) => !ReplicatedFlag.ChangesAccounts(entry.Name) ? entry : entry with
    {
        ReadsReplicated = true,
        Run = (call, cancellation) => call.Fields.Flag(ReplicatedFlag.Name) ? RunOnAllAsync(call, cancellation) : entry.Run(call, cancellation),
    };

    private async ValueTask<OperationAnswer> RunOnAllAsync(OperationCall call, CancellationToken cancellation)
    {
        var others = _node.Cluster.Others;
        await others.Ready.WaitAsync(cancellation).ConfigureAwait(false);
        var store = new SharingUserStore(_parts.Users, _table, call, others.Self, _node.Running.Services.Clock);
        var answer = await EntriesOver(store).First(entry => entry.Name == call.Operation).Run(call, cancellation).ConfigureAwait(false);
        var changed = store.Changed
            ?? throw OperationError.NotFound($"User {call.Fields.Text("username")} does not exist on this node, so no node was changed");
        return await OperationDispatcher.ForwardAsync(answer, call, _offers.For(changed), cancellation).ConfigureAwait(false);
    }

    private IEnumerable<OperationEntry> EntriesOver(IUserStore store) => new UserOperations(store, _parts.Changes).Entries
        .Concat(new RoleOperations(store, _parts.Changes, _node.Running.Databases, _parts.IsOperation).Entries);

    /// <summary>The actor has a timer, so a node starts it only when it has something to offer.</summary>
    private void StartCatchUp()
    {
        if (Interlocked.Exchange(ref _catchesUp, 1) == 0)
            _ = _node.Running.AdoptAsync(CatchUpActor.Props(_offers, _node.Cluster.Others, _node.Running.Services.Clock), NodePaths.Accounts);
    }

    private sealed record Family(IEnumerable<OperationEntry> Entries) : IOperationFamily;
}
