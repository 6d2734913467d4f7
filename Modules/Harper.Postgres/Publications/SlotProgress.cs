using Harper.Core.Sql.Postgres;
using Harper.Core.TransactionLog;

namespace Harper.Actors.Postgres;

/// <summary>Stores what the consumer of an acquired slot has confirmed, in the background and with one write at a time.</summary>
internal sealed class SlotProgress(SlotStore store, ReplicationSlot acquired, SlotSession self, TimeProvider time)
{
    private static readonly TimeSpan BusyInterval = TimeSpan.FromSeconds(1), IdleInterval = TimeSpan.FromSeconds(30);

    private Task _saving = Task.CompletedTask;
    private long _checkedAt, _savedAt = time.GetTimestamp();

    /// <summary>Throws if the slot was dropped or taken over, or if the consumer should move to a node with a quorum.</summary>
    /// <param name="lastWrite">Each save is a commit that the consumer confirms in turn, so only other commits make one due.</param>
    public async ValueTask UpdateAsync(double confirmed, double lastWrite)
    {
        if (!_saving.IsCompleted || time.GetElapsedTime(_checkedAt) < BusyInterval) return;
        _checkedAt = time.GetTimestamp();

        // A node slot keeps streaming during a partition.
        await _saving.ConfigureAwait(acquired.Node is null ? ConfigureAwaitOptions.None : ConfigureAwaitOptions.SuppressThrowing);
        var stored = Current();
        if (stored.Session == self && Math.Min(confirmed, lastWrite) <= stored.Confirmed && time.GetElapsedTime(_savedAt) < IdleInterval) return;
        _savedAt = _checkedAt;
        _saving = SaveAsync(confirmed, self);
    }

    /// <summary>If this fails, the next consumer receives some transactions again, unless it names its own position.</summary>
    public async Task ReleaseAsync(double confirmed)
    {
        await _saving.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await SaveAsync(confirmed, acquired.IsTemporary ? self : null).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task SaveAsync(double confirmed, SlotSession? session)
    {
        var stored = Current();
        await store.TryWriteAsync(stored with { Confirmed = Math.Max(stored.Confirmed, confirmed), Session = session }).ConfigureAwait(false);
    }

    private ReplicationSlot Current()
    {
        var stored = store.Find(acquired.Name);
        if (stored?.Id != acquired.Id) throw SlotStore.Missing(acquired.Name);
        return stored.Node is not null || stored.Session == self ? stored
            : throw PgError.Of("55006", $"replication slot \"{acquired.Name}\" was taken over by another session");
    }
}
