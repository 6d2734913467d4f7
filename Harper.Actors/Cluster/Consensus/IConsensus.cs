using Harper.Core.Identity;
using Harper.Core.Operations;

namespace Harper.Actors.Consensus;

/// <summary>Whose entries and requests these are. The numbers are stored and sent.</summary>
internal enum AgreedTopic : byte
{
    Locks = 1,
    Tables = 2,
    ReadLeases = 3,
}

/// <summary>
/// One log on which the voters of the cluster agree. Nothing of it runs before the first question. Every call ends within a deadline, and fails with an
/// <see cref="OperationError"/> of status 503 that gives the reason.
/// </summary>
internal interface IConsensus
{
    /// <summary>Names the machine of a topic while the node is put together. It is made when the consensus starts.</summary>
    void Register(AgreedTopic topic, Func<IAgreedMachine> machine, RelayGuard? guard = null);

    /// <summary>The other voters; null: this node does not vote.</summary>
    IReadOnlyList<NodeName>? OtherVoters { get; }

    /// <summary>The voters as this node, or its nearest hub, knows them.</summary>
    IReadOnlySet<NodeName> KnownVoters { get; }

    /// <summary>This node reaches no majority of the voters, and no hub that has a leader.</summary>
    bool IsCutOff { get; }

    /// <summary>Whether a request to the leader leaves the local network.</summary>
    bool IsLeaderDistant { get; }

    /// <summary>The voters of a version that cannot ask through a hub, and those whose version is not known yet.</summary>
    IEnumerable<NodeName> OlderVoters { get; }

    /// <summary>For a request that this node answers without waiting. Null unless it leads. <see cref="ILeadership.Exit"/> must follow.</summary>
    ILeadership? EnterLead();

    /// <summary>Begins to found or join the group, and returns at once. Founding takes seconds, so it should not wait for the first write.</summary>
    void Start();

    /// <summary>
    /// Has <see cref="IAgreedMachine.AnswerAsync"/> run at the leader, and founds the group if there is none. A request is sent again only while it is certain
    /// that it changed nothing. An <see cref="OperationError"/> of the machine arrives with its status and message.
    /// </summary>
    /// <exception cref="OperationError">503. Its case is <see cref="WriteCase.Unknown"/> if the request may have taken effect.</exception>
    /// <param name="through">Which hubs may pass the request on, if this node does not vote; null: any.</param>
    Task<ReadOnlyMemory<byte>> AskLeaderAsync(
        AgreedTopic topic, ReadOnlyMemory<byte> request, CancellationToken cancellation, Func<NodeName, bool>? through = null);

    /// <summary>The same for a request that a leader on this node can take as it is.</summary>
    async ValueTask<T> AskLeaderAsync<T>(ILeaderCall<T> call, CancellationToken cancellation, Func<NodeName, bool>? through = null) =>
        call.Read(await AskLeaderAsync(call.Topic, call.Write(), cancellation, through).ConfigureAwait(false));
}

/// <summary>Passes a request on towards the leader, through one of some hubs if this node does not vote either.</summary>
internal delegate Task<ReadOnlyMemory<byte>> PassOn(ReadOnlyMemory<byte> request, Func<NodeName, bool>? through);

/// <summary>Decides at a hub what an attached node may ask, and what it hears of the answer.</summary>
internal delegate Task<ReadOnlyMemory<byte>> RelayGuard(NodeName asker, ReadOnlyMemory<byte> request, PassOn passOn, CancellationToken cancellation);

/// <summary>One term in which this node leads. A machine is given it only when it has applied all entries of earlier terms.</summary>
internal interface ILeadership
{
    /// <summary>Changes when a group is founded anew.</summary>
    Guid Group { get; }

    long Term { get; }

    /// <summary>The term of the entry before this lead's first. No leader of a term between the two has ever answered a request.</summary>
    long EarlierTerm { get; }

    /// <summary>Cancelled when this node has noticed that it leads no more.</summary>
    CancellationToken Lost { get; }

    /// <summary>Cancelled with <see cref="Lost"/>, or earlier when a transfer begins. Requests that only wait should then go to the next leader.</summary>
    CancellationToken Closing => Lost;

    /// <summary>Null unless the previous leader has transferred the leadership to this node.</summary>
    Handover? Handover => null;

    /// <summary>Counts a client's request, so that the leader can follow the workload.</summary>
    void NoteWork(NodeName sender)
    {
    }

    /// <summary>
    /// Puts an entry into the log, in the order of the calls, and completes with its index when it is committed and applied here. Entries that wait share a
    /// round and a sync. If one fails, so do all later ones of this leadership: the log never has an entry without those before it.
    /// </summary>
    /// <exception cref="UndecidedException">The lead was lost. The entry may be committed all the same.</exception>
    /// <exception cref="NotLeadingException">The lead was lost before, and the entry is in no log.</exception>
    Task<long> AppendAsync(AgreedTopic topic, ReadOnlyMemory<byte> entry);

    /// <summary>The same. For tables, both complete on the thread that applies the entry, so the code that follows must be short.</summary>
    /// <param name="maySync">The caller's thread may wait for the disk, and so writes the log itself unless that is busy.</param>
    Task<long> AppendAsync(AgreedTopic topic, ReadOnlyMemory<byte> entry, bool maySync) => AppendAsync(topic, entry);

    /// <summary>
    /// Returns when a majority has confirmed this lead after the call, and all entries that were appended before it are applied here. An answer that appends
    /// nothing, such as a refusal, needs it.
    /// </summary>
    /// <exception cref="NotLeadingException">The lead was lost.</exception>
    Task ConfirmAsync();

    /// <summary>Returns when all entries that were committed before the call are applied here. A leader lease saves the round trip.</summary>
    /// <exception cref="NotLeadingException">The lead was lost.</exception>
    Task ConfirmReadAsync() => ConfirmAsync();

    /// <summary>Whether <see cref="ConfirmReadAsync"/> would return at once.</summary>
    bool IsCurrent => false;

    /// <summary>Ends a request that began with <see cref="IConsensus.EnterLead"/>.</summary>
    void Exit() { }

    /// <summary>Whether a commit has to wait for a follower outside the local network.</summary>
    bool IsQuorumDistant => false;

    /// <inheritdoc cref="Core.Agreement.ICommitTerm.PipelinesAppends"/>
    bool PipelinesAppends => true;

    /// <summary>Gives up the lead if there are other voters, because this node cannot do the work of a leader now. It may be elected again.</summary>
    void Resign();
}

/// <summary>What the committed entries of a topic add up to. All calls but <see cref="AnswerAsync"/> come one at a time.</summary>
internal interface IAgreedMachine
{
    /// <summary>Answers requests at the leader, many at once. After a <see cref="NotLeadingException"/> the next leader is asked.</summary>
    Task<ReadOnlyMemory<byte>> AnswerAsync(ILeadership lead, NodeName asker, ReadOnlyMemory<byte> request, CancellationToken cancellation);

    /// <summary>
    /// Takes committed entries in order. After a start, those since the last snapshot come again. Their bytes never change and may be kept. After a failure
    /// the consensus starts anew from the snapshot, with a new machine.
    /// </summary>
    ValueTask ApplyAsync(IReadOnlyList<AgreedEntry> entries, CancellationToken cancellation);

    /// <summary>Returns what stands for all entries so far, which then leave the log. So their effects must be durable, or part of the result.</summary>
    ValueTask<ReadOnlyMemory<byte>> SnapshotAsync(CancellationToken cancellation);

    /// <summary>Takes a snapshot in place of entries: this node's own at a start, or the leader's when this node is new or far behind.</summary>
    ValueTask RestoreAsync(ReadOnlyMemory<byte> snapshot, CancellationToken cancellation);

    /// <summary>Called about once a second at the leader, beside all other calls, for work that no request asks for.</summary>
    Task TendAsync(ILeadership lead) => Task.CompletedTask;

    /// <summary>The types whose code the first requests to a new leader run.</summary>
    IEnumerable<Type> LeaderTypes => [];

    /// <summary>Called at the successor before a transfer. Completes when this node could answer requests without delay.</summary>
    Task PrepareToLeadAsync(CancellationToken cancellation) => Task.CompletedTask;

    /// <summary>Encodes what exists only in the leader's memory, after the last request of a term. False if that state is absent or incomplete.</summary>
    bool TryExport(ILeadership lead, out ReadOnlyMemory<byte> state)
    {
        state = default;
        return false;
    }
}

/// <param name="Index">Rises with every entry, not by one, and also from a group to the one that an operator founds in its place.</param>
/// <param name="PredatesVote">The entry was appended before this node became a voter.</param>
internal readonly record struct AgreedEntry(long Index, long Term, ReadOnlyMemory<byte> Bytes, bool PredatesVote = false);

/// <summary>This node does not lead, and has changed nothing for the request.</summary>
internal sealed class NotLeadingException() : Exception("this node does not lead");

/// <summary>Nobody can say yet whether a request took effect. It is answered with 503.</summary>
internal sealed class UndecidedException(string reason) : Exception(reason)
{
    public const string Words = "may or may not have taken effect";
}
