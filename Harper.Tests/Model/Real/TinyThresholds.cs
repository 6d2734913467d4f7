using System.Collections.Concurrent;
using Harper.Core;
using static Harper.Core.Threshold;

namespace Harper.Tests.Model.Real;

/// <summary>The thresholds of one history, and which of them any history has crossed.</summary>
internal sealed class TinyThresholds(IReadOnlyDictionary<Threshold, int> values) : IThresholdTrial
{
    private static readonly ConcurrentDictionary<Threshold, bool> EverCrossed = new();

    public static bool WasCrossed(Threshold threshold) => EverCrossed.ContainsKey(threshold);

    /// <summary>What a history may draw. Below the least value the code could not go on: a read that pauses at every step would never take one.</summary>
    public static int[] ValuesOf(Threshold threshold) => threshold switch
    {
        ShortPage or OddKeys or RecordsBeforeWayOut or UnionBranches or LongSoughtText or MeasuredRecords or SearchedValues or ManyElements
            or CountedEntries or BusyTable or WritesBeforeColumnsGo or CostForJoinOrder or RowsForSecondCore
            or RowsForKeyFilters or RowsForJoinedSubSelect or BlocksBeforeSharing => [0, 0, 1, 2],
        SavingForSurvey => [int.MinValue, 0],
        SurveyedRows => [1, 3, 10_000, 10_000],
        StepsBeforePause or VectorChanges => [4, 7],
        UnevenHalves => [100],
        MatchesOfBlock => [0, 12],
        SpilledSort or SpilledGroups or SpilledJoin or SpilledSubSelect or SpilledBlock or SortedBytes or GatheredKeys or LongList or FlushedBytes
            or ShortAnswer or WaitingWrites or SmallWrite or LongValue or IndexBytesOfGroup or IndexBytesOfBuild or LogStretch or Batch => [1, 1, 40, 300],
        FedPublications or AttributesInDoubt => [0, 0, 0, 1],
        LogTail => [0, 0, 1000, 5000],
        LoadedBytes or DeliveredBytes or SharedPayload => [1, 40],
        MessagePart or SocketFrame or EventPiece => [30, 100],
        _ => [1, 2, 3],
    };

    public int? ValueOf(Threshold threshold) => values.TryGetValue(threshold, out var value) ? value : null;

    public void Crossed(Threshold threshold) => EverCrossed.TryAdd(threshold, true);
}
