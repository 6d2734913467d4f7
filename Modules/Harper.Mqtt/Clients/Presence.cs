using Harper.Core.Mqtt;

namespace Harper.Actors.Mqtt.Clients;

/// <summary>Why a connection is ended from outside.</summary>
/// <param name="Next">The session that takes the client id; null: none does.</param>
internal sealed record Ending(MqttFault Fault, StoredSession? Next = null);

/// <summary>A client id on this node: from the CONNECT until its session is stored and its will is settled.</summary>
internal sealed class Presence(string client, string user)
{
    private readonly TaskCompletionSource<Ending> _ending = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private long _dueAt = long.MaxValue;

    public string Client => client;

    public string User => user;

    /// <summary>What its will counts for <see cref="MqttLimits.WillBytes"/>.</summary>
    public int WillBytes { get; init; }

    /// <summary>The session as this node has stored it last, or would; null while it is opened.</summary>
    public StoredSession? Session { get; set; }

    public Task<Ending> Ending => _ending.Task;

    /// <summary>Completes when the connection has ended.</summary>
    public TaskCompletionSource Left { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Completes when another connection may have the client id.</summary>
    public TaskCompletionSource Gone { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Gives the actor of the connection a turn; null: there is none.</summary>
    public Action? Wake { get; set; }

    public Func<bool>? HasRights { get; set; }

    /// <summary>When the actor wants a turn, by <see cref="Environment.TickCount64"/>. One timer serves all connections.</summary>
    public long DueAt
    {
        get => Volatile.Read(ref _dueAt);
        set => Volatile.Write(ref _dueAt, value);
    }

    public void End(Ending ending)
    {
        _ending.TrySetResult(ending);
        Interlocked.MemoryBarrier();
        Wake?.Invoke();
    }

    public void HandOver(StoredSession next) => End(new(new MqttFault(MqttReason.SessionTakenOver, "Another connection has taken this client id"), next));
}
