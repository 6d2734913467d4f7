using System.Collections.Concurrent;
using System.Globalization;
using Akka.Actor;
using Harper.Core.Storage;

namespace Harper.Actors.Databases;

/// <summary>The room on the disk for the databases in one folder. DatabasesActor measures it, writers read the result.</summary>
internal sealed class DiskRoom(IStoreFactory stores, string folder)
{
    private readonly ConcurrentDictionary<IActorRef, Func<long>> _logs = new();
    private volatile string? _refusal;
    private bool _reserved;

    /// <summary>Why no more data is taken; null: there is room.</summary>
    public string? Refusal => _refusal;

    /// <summary>The actor of a log is told its allowance at each look that finds too little room.</summary>
    public void AddLog(IActorRef actor, Func<long> bytes) => _logs[actor] = bytes;

    public void RemoveLog(IActorRef actor) => _logs.TryRemove(actor, out _);

    /// <summary>Measures the room. True when the disk has become full, or has room again.</summary>
    public bool Look()
    {
        if (stores.RoomOf(folder) is not { } room) return false;
        if (DiskPlan.ForLogs(room, [.. _logs.Select(log => log.Value())]) is { } allowance)
            foreach (var log in _logs) log.Key.Tell(allowance, ActorRefs.NoSender);
        var wasFull = _refusal is not null;
        var isFull = room.IsFull(wasFull);
        if (isFull == _reserved || (!isFull && !_reserved))
        {
            stores.Reserve(folder, isFull ? 0 : room.Reserve);
            _reserved = !isFull;
        }

        _refusal = isFull
            ? string.Create(CultureInfo.InvariantCulture, $"the disk with {folder} is full: {room.Free >> 20} MiB of {room.Total >> 20} MiB are free. Writes go on by themselves when there are {3 * room.Reserve >> 20} MiB")
            : null;
        return isFull != wasFull;
    }
}
