using System.Runtime.CompilerServices;
using Harper.Actors.Databases;
using Harper.Actors.Operations.Data;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Memory;
using Harper.Core.Operations;
using Harper.Core.Operations.Writes;
using Harper.Core.Residency;

namespace Harper.Actors.Writing;

/// <summary>
/// The one way of every client's write (ADR 19): plan, forward, fetch rows, decide, await. What a stage does for a kind of table is that kind's
/// <see cref="WritePolicy"/>. Only this class tries a write again. Safe for any thread.
/// </summary>
internal sealed class WritePipeline(NodeName self, GeneratedKeys keys, IWriteConfirmation confirmation, MemoryBudget memory)
{
    /// <summary>For how long a write is planned again. It counts from the first setback, because one attempt of a large write may take longer.</summary>
    private const int ReplanMs = 3000;

    /// <summary>The same while rows move. Each node that joins or leaves brings a new layout, and several may follow each other.</summary>
    private const int MovingMs = 20_000;

    private const int FirstPauseMs = 2, LongestPauseMs = 200;

    private WritePolicy[] _policies = [LastingRows.People, LastingRows.Rounds, new RoutinePrecheckPolicy()];

    /// <summary>Null: the node is part of no cluster, so no plan names another node.</summary>
    public WriteForwarding? Forwarding { get; set; }

    public ConfirmationStage Confirmations { get; } = new(self, confirmation);

    /// <summary>The clock of the deadline, in milliseconds. A simulation has its own, as it has its own pauses.</summary>
    public Func<double> Now { get; init; } = static () => Environment.TickCount64;

    public Func<int, CancellationToken, Task> PauseAsync { get; init; } = Task.Delay;

    /// <summary>Called while the node is put together. In each stage the policy that was added last is asked first.</summary>
    public void Add(WritePolicy policy) => _policies = [policy, .. _policies];

    /// <summary>Allocates nothing for a write that no policy concerns.</summary>
    public WritePolicy[] PoliciesOf(IDatabaseHandle database, WriteList writes)
    {
        WritePolicy[] concerned = [];
        foreach (var policy in _policies)
            if (policy.Concerns(database, writes)) concerned = [.. concerned, policy];
        return concerned;
    }

    /// <summary>Commits the writes, and releases their memory.</summary>
    /// <exception cref="OperationError">It states its case.</exception>
    public async Task<CommitResult.Written> CommitAsync(
        IDatabaseHandle database, WriteList writes, string? user, ConfirmationWish wish, CancellationToken cancellation)
    {
        try
        {
            var policies = PoliciesOf(database, writes);
            if (IsForWriterAlone(database, writes, wish, policies)
                && WriteResult.Of(await database.CommitAsync(writes.ToRequest(user)).ConfigureAwait(false)) is { Case: not WriteCase.Replan } result)
                return result.OrThrow();
            return (await RetryAsync(new PendingWrite(database, writes, user, wish, cancellation), policies).ConfigureAwait(false)).OrThrow();
        }
        finally
        {
            writes.Release();
        }
    }

    /// <summary>The same for the short way, whose caller may go on in the writer's turn. That caller leaves a new plan to the long way.</summary>
    public Task<CommitResult> CommitForWritersTurnAsync(IDatabaseHandle database, WriteList writes, string? user, ConfirmationWish wish = default)
    {
        var policies = PoliciesOf(database, writes);
        return IsForWriterAlone(database, writes, wish, policies)
            ? database.CommitForWritersTurnAsync(writes.ToRequest(user))
            : WrittenAsync(RunAsync(new PendingWrite(database, writes, user, wish, default), policies));

        static async Task<CommitResult> WrittenAsync(Task<WriteResult> running) => (await running.ConfigureAwait(false)).OrThrow();
    }

    /// <summary>The result is <see cref="WriteCase.Replan"/> only for a write that the sender must plan again, because this node may not pass it on.</summary>
    /// <param name="policies">Those of the first attempt, if the caller has asked for them.</param>
    public Task<WriteResult> RunAsync(PendingWrite write, WritePolicy[]? policies = null) => RetryAsync(write, policies).AsTask();

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    private async ValueTask<WriteResult> RetryAsync(PendingWrite write, WritePolicy[]? policies)
    {
        var (split, setBackAt, patience) = ((SplitWrite?)null, double.PositiveInfinity, ReplanMs);
        if (Confirmations.ByDefault > 0) write = write with { Wish = Confirmations.WithDefault(write.Database, write.Writes, write.Wish) };
        try
        {
            TravellingRights.Resolve(write.Database, write.Writes);
            for (var pause = 0; ; pause = Math.Clamp(2 * pause, FirstPauseMs, LongestPauseMs))
            {
                if (pause > 0 || policies is not [_, ..]) policies = PoliciesOf(write.Database, write.Writes);
                var (plan, result) = await PlanAsync(policies, write).ConfigureAwait(false);
                if (plan?.Parts.Count > 1) split ??= new SplitWrite(write.Writes);

                // One part follows the other, and none follows one that has failed.
                for (var number = 0; number < (plan?.Parts.Count ?? 1) && result.Error is null; number++)
                {
                    var part = plan?.Parts[number];
                    var own = split is null ? write : write with { Writes = split.Begin(part?.Writes ?? []) };
                    var ofPart = split is null ? policies : PoliciesOf(own.Database, own.Writes);
                    result = IsHere(part) ? await TakeAsync(ofPart, own).ConfigureAwait(false)
                        : await Forwarding!.SendAsync(own, plan!, part!.Nodes).ConfigureAwait(false);
                    split?.End(own.Writes, result);
                }

                var hasMoved = result is { Case: WriteCase.Replan, Cause: ReplanCause.Moved };
                if (hasMoved && write.Hops == 0) return result;
                if (result.Cause == ReplanCause.StaleRows) patience = MovingMs;
                if (result.Case != WriteCase.Replan || Now() >= setBackAt + patience) return split?.Sum(result.Final()) ?? result.Final();
                setBackAt = Math.Min(setBackAt, Now());
                write = write with { Writes = split?.Rest() ?? write.Writes, HasMoved = write.HasMoved || hasMoved };
                if (pause > 0) await PauseAsync(pause, write.Cancellation).ConfigureAwait(false);
            }
        }
        catch (OperationCanceledException) when (split is not null)
        {
            return split.Sum(WriteResult.Of(new OperationError(504, "the time was up")));
        }
    }

    /// <summary>All stages but the decision are empty for such a write, so it needs no plan and allocates nothing here.</summary>
    private bool IsForWriterAlone(IDatabaseHandle database, WriteList writes, ConfirmationWish wish, WritePolicy[] policies) =>
        policies.Length == 0 && writes.Count > 0 && !writes.MixesKeys && Confirmations.WithDefault(database, writes, wish).Nodes == 0;

    private bool IsHere(WritePart? part) => part is null || (part.Nodes is [var first, ..] && first == self);

    /// <returns>No plan and no error: this node takes the whole write.</returns>
    private async ValueTask<(WritePlan? Plan, WriteResult Failure)> PlanAsync(WritePolicy[] policies, PendingWrite write)
    {
        if (write.Database.Fence?.Refusal is { } fenced) return (null, WriteResult.Of(new CommitResult.Rejected(CommitRejection.Stopping, fenced)));
        try
        {
            WritePlan? plan = null;
            foreach (var policy in policies) plan ??= await policy.PlanAsync(write).ConfigureAwait(false);
            foreach (var policy in policies) await policy.CheckAsync(write).ConfigureAwait(false);
            return plan is null || write.Hops > 0 || plan.Parts.TrueForAll(IsHere) ? (plan, default)
                : (null, WriteResult.Of(WriteResult.Replan($"{self} can neither take the write nor pass it on, so nothing was written: try again")));
        }
        catch (OperationError error)
        {
            return (null, WriteResult.Unwritten(error));
        }
    }

    /// <summary>Runs the stages on the node that takes the write. How far they have come says what a failure means.</summary>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    private async ValueTask<WriteResult> TakeAsync(WritePolicy[] policies, PendingWrite write)
    {
        var (mayBeStored, result) = (false, default(WriteResult));
        try
        {
            var away = Confirmations.RequirePeers(write);
            if (write.Writes.Count == 0) return WriteResult.Nothing;
            if (write.Writes.MixesKeys) keys.ReplaceTaken(write.Database, write.Writes);
            using (var room = new FetchRoom(memory))
            {
                var request = write.Writes.ToRequest(write.User);
                foreach (var policy in policies) request = await policy.FetchAsync(write, request, room).ConfigureAwait(false);
                if (away is not null)
                    foreach (var policy in policies) policy.RequireCopies(write, request, away);
                mayBeStored = true;
                result = WriteResult.Of(await DecideAsync(policies, write, request).ConfigureAwait(false));
            }

            if (result.Written is { } written)
            {
                write.Writes.Release();
                if (write.Wish.Nodes > 0) await Confirmations.WaitAsync(policies, write, written).ConfigureAwait(false);
            }

            if (result.Cause != ReplanCause.KeyTaken) return result;
            mayBeStored = false;
            return await ReplaceKeysAsync(policies, write).ConfigureAwait(false) ? result : result.Final();
        }
        catch (OperationError error)
        {
            return result.Written is not null ? result with { Error = error.As(WriteCase.Committed) }
                : mayBeStored ? WriteResult.Of(error) : WriteResult.Unwritten(error);
        }
    }

    private static Task<CommitResult> DecideAsync(WritePolicy[] policies, PendingWrite write, CommitRequest.Local request)
    {
        foreach (var policy in policies)
            if (policy.DecideAsync(write, request) is { } deciding) return deciding;
        return write.Database.CommitAsync(request);
    }

    /// <summary>False: the key that was taken has been told to the caller, so it must stay.</summary>
    private async Task<bool> ReplaceKeysAsync(WritePolicy[] policies, PendingWrite write)
    {
        var hasReplaced = false;
        foreach (var policy in policies) hasReplaced |= await policy.ReplaceKeysAsync(write).ConfigureAwait(false);
        return keys.ReplaceTaken(write.Database, write.Writes) || hasReplaced;
    }
}
