namespace Harper.Core.Mqtt;

/// <summary>The publishes that are under way to a client, with their packet ids. It holds no payloads.</summary>
/// <typeparam name="T">What the session needs to send one again.</typeparam>
/// <param name="most">How many publishes of QoS 1 and 2 the client takes at once.</param>
internal sealed class SendWindow<T>(int most, ushort lastId, IEnumerable<ushort> released)
{
    private readonly Queue<Entry> _order = new();
    private readonly Dictionary<ushort, Entry> _open = [];
    private readonly HashSet<ushort> _released = [.. released];

    public ushort LastId { get; private set; } = lastId;

    /// <summary>The ids of QoS 2 that the client has received and not completed.</summary>
    public IReadOnlyCollection<ushort> Released => _released;

    /// <summary>All that was sent from the oldest publish on that the client has not acknowledged. The id is 0 where nothing is awaited.</summary>
    public IEnumerable<(T Source, ushort Id)> Sent => _order.Select(entry => (entry.Source, entry.Id));

    public int Count => _open.Count + _released.Count;

    public bool HasRoom(int qos) => _order.Count < MqttLimits.InFlight && (qos == 0 || Count < most);

    /// <param name="id">The id with which it was sent before; 0: it is new.</param>
    /// <returns>The id of the packet; 0 for QoS 0.</returns>
    public ushort Add(T source, int qos, ushort id = 0)
    {
        if (qos == 0 && _order.Count == 0) return 0;
        if (qos == 0) id = 0;
        else if (id == 0 || IsTaken(id)) id = NextId();
        var entry = new Entry(source, qos) { Id = id };
        _order.Enqueue(entry);
        if (id != 0) _open[id] = entry;
        return id;
    }

    /// <summary>Takes a PUBACK (QoS 1) or a PUBREC (QoS 2). False: no such publish is under way.</summary>
    /// <param name="awaitsCompletion">The id stays taken until <see cref="Complete"/>.</param>
    public bool Acknowledge(ushort id, int qos, bool awaitsCompletion)
    {
        if (!_open.TryGetValue(id, out var entry) || entry.Qos != qos) return false;
        _open.Remove(id);
        entry.Id = 0;
        if (awaitsCompletion) _released.Add(id);
        while (_order.TryPeek(out var first) && first.Id == 0) _order.Dequeue();
        return true;
    }

    public void Complete(ushort id) => _released.Remove(id);

    private bool IsTaken(ushort id) => _open.ContainsKey(id) || _released.Contains(id);

    private ushort NextId()
    {
        do LastId++;
        while (LastId == 0 || IsTaken(LastId));
        return LastId;
    }

    private sealed class Entry(T source, int qos)
    {
        public T Source => source;

        public int Qos => qos;

        public ushort Id { get; set; }
    }
}
