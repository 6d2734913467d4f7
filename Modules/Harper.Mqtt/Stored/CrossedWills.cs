using Harper.Actors.Data;
using Harper.Actors.Mqtt.Topics;
using Harper.Actors.Operations;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Messages;
using Harper.Core.Mqtt;
using Harper.Core.Operations;
using Harper.Core.Operations.Writes;
using Harper.Core.Permissions;
using Harper.Core.Residency;
using Harper.Core.Transactions;
using Harper.Core.Values;

namespace Harper.Actors.Mqtt.Stored;

/// <summary>
/// Takes back a retained will that another node has published without knowing that the client was connected here by then. What the client has retained here
/// is older than the will and loses against it, so it is written again from the log. Safe for any thread.
/// </summary>
internal sealed class CrossedWills(MqttBroker broker)
{
    private const int MostWaiting = 100_000, Attempts = 5;

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(50), InStepDeadline = TimeSpan.FromSeconds(30), RetryAfter = TimeSpan.FromSeconds(5);

    private readonly List<StoredSession> _waiting = [];
    private bool _isRunning;

    /// <param name="row">It has a <see cref="StoredSession.SentWill"/>.</param>
    public void Note(StoredSession row)
    {
        lock (_waiting)
        {
            if (row.Node == broker.Self.Value || _waiting.Count == MostWaiting) return;
            _waiting.Add(row);
            if (_isRunning) return;
            _isRunning = true;
        }
        _ = broker.LoggedAsync(RunAsync());
    }

    private async Task RunAsync()
    {
        while (true)
        {
            // Wills come in bursts, which share one reading of the log.
            await Task.Delay(Pause, broker.Stopping).ConfigureAwait(false);
            StoredSession[] rows;
            lock (_waiting)
            {
                rows = [.. _waiting];
                _waiting.Clear();
                _isRunning = rows.Length > 0;
            }
            if (rows.Length == 0) return;
            var space = broker.Space;
            foreach (var same in rows.OrderBy(row => row.SentWill!.Version).GroupBy(row => (row.Node, Table: space.OwnerOf(row.SentWill!.Topic))))
            {
                if (same.Key.Table is { } table) await broker.LoggedAsync(InsistAsync(table, [.. same])).ConfigureAwait(false);
            }
        }
    }

    /// <summary>The holders of a record may be away for a moment.</summary>
    private async Task InsistAsync(TopicTable table, StoredSession[] rows)
    {
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                foreach (var will in await ReadAsync(table, rows).ConfigureAwait(false)) await RestoreAsync(will).ConfigureAwait(false);
                return;
            }
            catch (Exception failure) when (failure is MqttFault or OperationError)
            {
                var fault = broker.FaultOf(failure);
                if (fault.Reason != MqttReason.ServerBusy || attempt == Attempts)
                {
                    broker.Refused(rows[0].Client, new MqttFault(fault.Reason, $"A will of another node may hide a newer retained value. {fault.Message}"));
                    return;
                }
            }
            await Task.Delay(RetryAfter, broker.Stopping).ConfigureAwait(false);
        }
    }

    /// <summary>Reads what the node of the wills had not seen when it published the first, and returns those that hide something.</summary>
    private async Task<List<Crossing>> ReadAsync(TopicTable table, StoredSession[] rows)
    {
        var wills = rows.Select(row => new Crossing(row)).ToLookup(will => will.Row.SentWill!.Topic);
        var filters = wills.Select(same => same.Key).Where(topic => topic.Count('/') < MqttLimits.FilterLevels).Select(TopicFilter.Parse).ToList();
        if (TopicSource.Of(broker, table) is not { } source) return [];
        var feed = broker.Feed(source);
        var (wakes, origin) = (0, new NodeName(rows[0].Node));
        using var cursor = feed.OpenCursor(LogPlace.Parse(rows[0].SentWill!.Place), wills.Contains, () => Interlocked.Increment(ref wakes));
        cursor.TakesWhatIsLeft = true;
        filters.ForEach(cursor.Follow);

        // The feed of a sharded table waits for the replicas, so it can lack what the client has retained on this node.
        var present = source.NeedsStart(wasOpen: false, hasBegun: false) ? feed.StartAt(null) : null;
        for (var waited = TimeSpan.Zero; ; broker.Stopping.ThrowIfCancellationRequested())
        {
            // The client may have gone back to that node, and what it has published there must be known first.
            var isInStep = broker.PeersOf(table.Database).All(peer => peer.Name != origin || peer.InStep)
                && source.HasReached(origin, rows[^1].SentWill!.Version);
            for (; cursor.Peek() is { } publication; cursor.Pass())
            {
                foreach (var will in wills[publication.Topic]) will.Note(publication, broker.Self);
            }
            if (Interlocked.Exchange(ref wakes, 0) > 0 && !cursor.IsUpToDate) continue;
            var hiding = wills.SelectMany(same => same).Where(will => will.Hidden is not null).ToList();
            var isUpToDate = cursor.IsUpToDate && present?.IsAfter(cursor.Place) != true;
            if (feed.Returned is not null || (waited > InStepDeadline && !isUpToDate))
                throw new MqttFault(MqttReason.ServerBusy, "The changes of its table cannot be read now");
            if (waited > InStepDeadline || (isUpToDate && (hiding.Count == 0 || isInStep))) return hiding;
            await Task.Delay(Pause, broker.Stopping).ConfigureAwait(false);
            waited += Pause;
        }
    }

    private async Task RestoreAsync(Crossing will)
    {
        var hidden = will.Hidden!;
        var change = hidden.Transaction!.Changes[hidden.Index].Change;
        var mode = change.Kind switch { ChangeKind.Put => WriteMode.Put, ChangeKind.Patch => WriteMode.Patch, _ => WriteMode.Delete };
        var value = mode == WriteMode.Delete ? EncodedRecord.Empty : Placement.Hide(change.Value);
        var exists = (await TopicSource.ReadRetainedAsync(broker, hidden.Table, change.Key).ConfigureAwait(false)).Version > 0;
        using var session = broker.Data.Open(new Caller(null, SuperUser: true));
        var table = session.Table(hidden.Table.Database, hidden.Table.Name, Grants.Update);
        var write = new LocalWrite(change.Table, change.Key, mode, value with { Values = value.Values.ToArray() }, ExpiresAt: change.ExpiresAt);
        var condition = exists ? new WriteCondition { UnmodifiedSince = will.Row.SentWill!.Version } : WriteCondition.New;
        session.WritesTo(table).Add(write with { Condition = condition });
        if (hidden.Properties is { } properties) session.Annotate(table, new KeyName(change.Key), PacketCodec.Store(properties));
        try
        {
            await session.CommitAsync(ConfirmationWish.Unconfirmed).ConfigureAwait(false);
        }
        catch (OperationError refusal) when (refusal.Status is 409 or 412)
        {
            // The record has changed since the will, which therefore hides nothing any more.
        }
    }

    private sealed class Crossing(StoredSession row)
    {
        private Publication? _newest;
        private bool _isVoid;

        public StoredSession Row => row;

        /// <summary>The change that the record would show without the will; null: the client has retained nothing here that the will hides.</summary>
        /// <remarks>The contents of its blobs stay as long as the log has the change, so it can refer to them again.</remarks>
        public Publication? Hidden =>
            _isVoid && _newest!.Version < row.SentWill!.Version && Publication.IsWhole(_newest.Transaction!.Changes[_newest.Index].Change.Value)
                ? _newest : null;

        public void Note(Publication publication, NodeName self)
        {
            var (origin, isOfClient) = (publication.Transaction!.Stamp.Origin, publication.Properties?.Topic == row.Client);
            if (!publication.IsRetained || publication.Version <= row.Generation) return;

            // The will is left out with all of its connection. So is an earlier patch of another writer, which stands for no whole record.
            var isPatch = publication.Transaction.Changes[publication.Index].Change.Kind == ChangeKind.Patch;
            if (publication.Version <= row.SentWill!.Version && (isOfClient ? origin.Value == row.Node : isPatch)) return;
            _isVoid |= isOfClient && origin == self;
            if (!(_newest?.Version > publication.Version)) _newest = publication;
        }
    }
}
