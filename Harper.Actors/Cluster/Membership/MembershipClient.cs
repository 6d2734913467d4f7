using System.Collections.Immutable;
using System.Text.Json;
using Akka.Actor;
using Harper.Core.Identity;
using Harper.Core.Membership;
using Harper.Core.Operations;

namespace Harper.Actors.Membership;

/// <summary>Changes membership for operations: asks the actor and waits until the new plan is in force.</summary>
public sealed class MembershipClient(MembershipView view)
{
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(15);
    private readonly SemaphoreSlim _introducing = new(1);

    public MembershipView View { get; } = view;

    public Task<bool> WriteAsync(NodeName name, ImmutableArray<NodeField> changes, CancellationToken cancellation) =>
        AskAsync(new MembershipProtocol.WriteRecord(name, changes), cancellation);

    /// <summary>
    /// Runs one introduction at a time. The terms agreed with all peers are in one attribute of the own record, and each change starts from what was read: two
    /// at once would lose one of them.
    /// </summary>
    public async Task IntroduceAsync(NodeName peer, ImmutableArray<NodeField> changes, PeerTerms terms, CancellationToken cancellation)
    {
        await _introducing.WaitAsync(cancellation).ConfigureAwait(false);
        try
        {
            await AskAsync(new MembershipProtocol.Introduce(peer, changes, terms), cancellation).ConfigureAwait(false);
            await View.Introduced().ConfigureAwait(false);
        }
        finally
        {
            _introducing.Release();
        }
    }

    /// <summary>Writes an attribute of this node's own record that is made from the record as it is, one change at a time.</summary>
    internal async Task ChangeOwnAsync(Func<NodeRecord?, NodeField> change, CancellationToken cancellation)
    {
        await _introducing.WaitAsync(cancellation).ConfigureAwait(false);
        try
        {
            var self = View.Settings.Self;
            var field = change(View.Current.Records.Find(self));
            await WriteAsync(self, [field], cancellation).ConfigureAwait(false);
        }
        finally
        {
            _introducing.Release();
        }
    }

    /// <summary>Gives this node empty databases and keeps the old files (rule 25).</summary>
    public Task<bool> SetAsideAsync(CancellationToken cancellation) => AskAsync(MembershipProtocol.SetAside.Instance, cancellation);

    public Task<bool> DeleteAsync(NodeName name, CancellationToken cancellation) =>
        AskAsync(new MembershipProtocol.DeleteRecord(name), cancellation);

    public Task<bool> SetRoutesAsync(ImmutableArray<JsonElement> routes, ImmutableArray<NodeName> named, CancellationToken cancellation) =>
        AskAsync(new MembershipProtocol.SetRoutes(routes, named), cancellation);

    private async Task<bool> AskAsync(MembershipProtocol.ICommand command, CancellationToken cancellation)
    {
        await View.WaitUntilReadyAsync(Deadline, cancellation).ConfigureAwait(false);
        var actor = View.Actor ?? throw new OperationError(503, "The node is starting; try again in a moment") { RetryAfterSeconds = 1 };
        try
        {
            return await actor.Ask<MembershipProtocol.IEvent>(command, Deadline, cancellation).ConfigureAwait(false) switch
            {
                MembershipProtocol.Written written => written.Changed,
                MembershipProtocol.Failed failed => throw new OperationError(500, $"The node record could not be written: {failed.Reason}"),
                _ => throw new OperationError(500, "Membership gave an answer that nobody knows"),
            };
        }
        catch (AskTimeoutException)
        {
            throw new OperationError(504, "Membership did not answer in time; nothing is known of the change");
        }
    }
}
