using Harper.Actors.Consensus;
using Harper.Core.Agreement;
using Harper.Core.Identity;
using Harper.Core.Operations;

namespace Harper.Actors.Agreement;

/// <summary>A proposal on its way to the leader.</summary>
internal sealed class ProposalCall(Proposal proposal) : ILeaderCall<Verdict>
{
    private ReadOnlyMemory<byte> _encoded;

    public AgreedTopic Topic => AgreedTopic.Tables;

    public long Bytes => proposal.Request.Bytes;

    public Task<Verdict> AnswerAsync(IAgreedMachine machine, ILeadership lead, NodeName asker, CancellationToken deadline) =>
        ((TablesMachine)machine).TermOf(lead).ProposeAsync(asker, proposal.Detach(), deadline);

    public ReadOnlyMemory<byte> Write()
    {
        if (_encoded.IsEmpty) _encoded = proposal.Write();
        return _encoded.Length <= Proposal.MaxBytes ? _encoded : throw new OperationError(413, Proposal.TooLarge).Unwritten();
    }

    public Verdict Read(ReadOnlyMemory<byte> answer) => Verdict.Read(answer.Span);
}
