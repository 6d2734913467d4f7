using System.Collections.Immutable;
using Harper.Core.Commit;
using Harper.Core.Records;

namespace Harper.Core.Operations.Writes;

/// <summary>Keeps account of a request whose parts are committed one after the other. A new plan is made for the writes that are still open.</summary>
internal sealed class SplitWrite(WriteList all)
{
    private readonly bool[] _done = new bool[all.Count], _committed = new bool[all.Count];

    /// <summary>For each write of the list that was planned last, its number in the request.</summary>
    private List<int> _planned = [.. Enumerable.Range(0, all.Count)];
    private List<int> _underWay = [];
    private Stamp _stamp;
    private ImmutableArray<string> _added = [];

    /// <summary>The writes that are not committed. From now on parts count in this list.</summary>
    public WriteList Rest() => all.Part(_planned = _planned.FindAll(at => !_committed[at]));

    /// <param name="part">Empty: all that were planned.</param>
    public WriteList Begin(List<int> part) => all.Part(_underWay = part.Count == 0 ? _planned : part.ConvertAll(at => _planned[at]));

    /// <param name="part">The list that <see cref="Begin"/> gave, whose generated keys may have changed.</param>
    public void End(WriteList part, in WriteResult result)
    {
        for (var i = 0; i < part.Count; i++) all.Replace(_underWay[i], part[i]);
        if (result is { Written: { } written, Error: null })
        {
            for (var i = 0; i < part.Count; i++) (_done[_underWay[i]], _committed[_underWay[i]]) = (written.Done[i], true);
            (_stamp, _added) = (written.Stamp.Version > _stamp.Version ? written.Stamp : _stamp, [.. _added.Union(written.NewAttributes)]);
        }

        if (result.Error is null or { Case: WriteCase.Refused or WriteCase.Replan or WriteCase.Unavailable }) _underWay = [];
    }

    /// <summary>The result of the request. A failure is that of the whole request only while no part may be stored.</summary>
    public WriteResult Sum(in WriteResult last)
    {
        if (last.Error is not { } error) return new WriteResult(new CommitResult.Written(_stamp, [.. _done], _added), null);
        if (_underWay.Count == 0 && !_committed.Contains(true)) return last;
        return WriteResult.Of(new PartlyWritten(_done, _underWay, [.. _planned.Where(at => !_committed[at]).Except(_underWay)], error.Message).ToError());
    }
}
