using Harper.Actors.Data;
using Harper.Actors.Residency;
using Harper.Core.Commit;
using Harper.Core.Operations;
using Harper.Core.Residency;
using Harper.Core.Schema;
using Harper.Core.Storage;

namespace Harper.Actors.Borders;

/// <summary>
/// Removes the old bytes of records that have left this node under a strict rule: from the log, and then from the files. It works beside the keeper, because
/// the files of a large database take long.
/// </summary>
internal sealed class BorderScrub(SpreadTable spread)
{
    private const double FirstPauseMs = 500, LongestPauseMs = 30_000;

    private volatile TableResidency? _cleanUnder, _compactedUnder;
    private double _pauseMs = FirstPauseMs, _nextAt;

    /// <summary>What it does or waits for, in words.</summary>
    public string Progress { get; private set; } = "it has not begun";

    public bool IsDue(TableDefinition table) =>
        table.IsStrict && _cleanUnder != table.Residency && (_cleanUnder = spread.Database.Engine.CleanSince(table) is null ? null : table.Residency) is null;

    public bool MayBegin(TableDefinition table)
    {
        if (spread.Now < _nextAt || !IsDue(table)) return false;

        // A node that is away may still follow the old rule, and send records here when it comes back.
        var routed = spread.Routed;
        if (routed.IsProven && routed.Layout.Rule.Json == table.Residency!.Rule.Json && routed.Layout.Nodes.All(node => routed.IsPresent(node.Name)))
            return true;
        Progress = "it waits until all nodes answer, and have handed their records over";
        return false;
    }

    /// <summary>One run at a time.</summary>
    public async Task RunAsync(TableDefinition table, CancellationToken stopping)
    {
        try
        {
            if (await BorderFindings.InStoreAsync(spread, table, stopping).ConfigureAwait(false) is [_, ..])
                throw new OperationError(503, "some are still in its store, as 'check_residency' tells");
            if (_compactedUnder != table.Residency) await CompactAsync(table, stopping).ConfigureAwait(false);
            await StepAsync(table, ScrubStep.Reopen).ConfigureAwait(false);
            await StepAsync(table, ScrubStep.Mark).ConfigureAwait(false);
            _pauseMs = FirstPauseMs;
        }
        catch (Exception failure) when (failure is OperationError or StoreException or IOException)
        {
            Progress = $"it will try again, because {failure.Message.TrimEnd('.')}";
            (_nextAt, _pauseMs) = (spread.Now + _pauseMs, Math.Min(2 * _pauseMs, LongestPauseMs));
        }
    }

    private async Task CompactAsync(TableDefinition table, CancellationToken stopping)
    {
        Progress = "it is going through its log";
        for (double after = 0, upTo = spread.Database.Engine.Positions.Head; after < upTo; stopping.ThrowIfCancellationRequested())
            after = (await StepAsync(table, ScrubStep.Log, after, upTo).ConfigureAwait(false)).Position;
        await StepAsync(table, ScrubStep.Traces).ConfigureAwait(false);

        // An older snapshot would keep the deleted bytes in the new files.
        await StepAsync(table, ScrubStep.Reopen).ConfigureAwait(false);
        Progress = "it is writing its files anew";
        await Task.Factory.StartNew(spread.Database.Engine.Compact, stopping, TaskCreationOptions.LongRunning, TaskScheduler.Default).ConfigureAwait(false);
        _compactedUnder = table.Residency;
    }

    private Task<CommitResult.Scrubbed> StepAsync(TableDefinition table, ScrubStep step, double after = 0, double upTo = 0) =>
        spread.Database.CommitOrThrowAsync<CommitResult.Scrubbed>(new CommitRequest.Scrub(table.Name, table.Residency!, step, after, upTo));
}
