using Harper.Core.Membership;
using Harper.Core.Reading;

namespace Harper.Core.Sessions;

// The forms that programs call which were compiled against a release.
public static partial class CopyWalk
{
    public static CopyChunkRead Next(IReadView view, CopyPlace place, TableFilter filter, bool toOurs, int maxRows, long maxBytes, double since) =>
        Next(view, place, filter, toOurs, maxRows, maxBytes, since, toV5: null);

    /// <param name="toV5">Not null: each row is sent as one change, as v5 needs it.</param>
    public static CopyChunkRead Next(
        IReadView view, CopyPlace place, TableFilter filter, bool toOurs, int maxRows, long maxBytes, double since = 0, V5Raise? toV5 = null)
    {
        ICopiedRows form = toOurs ? new RowsForOurs(view) : toV5 is { } raise ? new RowsForV5(view, raise) : new RowsForOriginal(view, isMerged: false);
        return Next(view, place, filter, form, maxRows, maxBytes, since);
    }
}
