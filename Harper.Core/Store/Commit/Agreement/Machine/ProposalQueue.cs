using System.Diagnostics.CodeAnalysis;

namespace Harper.Core.Agreement;

/// <summary>The proposals that wait for a batch. Any thread may add one, and only the machine's step takes them.</summary>
internal sealed class ProposalQueue(CommitLimits limits)
{
    private readonly Lock _gate = new();
    private readonly LinkedList<PendingProposal> _waiting = [];
    private long _bytes;

    public int Count => _waiting.Count;

    /// <inheritdoc cref="CommitLimits.OverlapProposals"/>
    public bool IsWorthOverlapping
    {
        get
        {
            lock (_gate) return HasMuchWork;
        }
    }

    private bool HasMuchWork => _waiting.Count >= limits.OverlapProposals || _bytes >= limits.OverlapBytes;

    /// <param name="needsStep">True for the first waiting proposal, and for the one that makes a second batch worth starting.</param>
    public bool TryAdd(PendingProposal pending, out bool needsStep)
    {
        lock (_gate)
        {
            needsStep = _waiting.Count == 0;
            var hadMuchWork = HasMuchWork;
            if (_bytes + pending.Request.Bytes > CommitLimits.MaxWaitingBytes) return false;
            _bytes += _waiting.AddLast(pending).Value.Request.Bytes;
            needsStep |= HasMuchWork && !hadMuchWork;
            return true;
        }
    }

    public bool TryPeek([NotNullWhen(true)] out PendingProposal? first)
    {
        lock (_gate) first = _waiting.First?.Value;
        return first is not null;
    }

    public void RemoveFirst()
    {
        lock (_gate)
        {
            _bytes -= _waiting.First!.Value.Request.Bytes;
            _waiting.RemoveFirst();
        }
    }

    /// <summary>Moves the end of a list to the front of the queue.</summary>
    public void PutBack(List<PendingProposal> proposals, int from = 0)
    {
        lock (_gate)
        {
            for (var i = proposals.Count - 1; i >= from; i--) _bytes += _waiting.AddFirst(proposals[i]).Value.Request.Bytes;
        }

        proposals.RemoveRange(from, proposals.Count - from);
    }
}
