using Harper.Core.Identity;
using Harper.Core.Mqtt;
using Harper.Core.Permissions;

namespace Harper.Actors.Mqtt.Topics;

/// <summary>The filters of a session that match only tables with a rule by row, with those rules.</summary>
/// <param name="Session">Stands for the session in <see cref="ShownTopics"/>.</param>
/// <param name="Space">The tables that the rules were read from.</param>
internal sealed record RuledInterests(object Session, TopicSpace Space, List<FeedInterest> Interests, Dictionary<TableName, RowTest> Rules);

/// <summary>
/// Keeps the filters of idle subscribers with rules by row out of a feed's tree, until a record passes their rule or is one that they hold. So a change costs
/// nothing for the subscribers that it does not concern. The feed guards it.
/// </summary>
internal sealed class RestingListeners(MqttBroker broker, FilterTree<FeedInterest> tree)
{
    private readonly Dictionary<object, FeedListener> _bySession = [];
    private readonly Dictionary<TableName, RuleIndex<object>> _byTable = [];
    private readonly HashSet<object> _found = [];
    private TopicSpace? _space;

    public bool AreIn(TopicTable table) => _byTable.Count > 0 && _byTable.GetValueOrDefault(table.Name)?.All.Count > 0;

    public void Add(FeedListener listener, RuledInterests ruled)
    {
        Heed(broker.Space);
        if (ruled.Space != _space || !_bySession.TryAdd(ruled.Session, listener)) return;
        listener.Resting = ruled;
        foreach (var interest in ruled.Interests) tree.Remove(interest.Filter, interest);
        foreach (var (table, rule) in ruled.Rules) (_byTable.GetValueOrDefault(table) ?? (_byTable[table] = new())).Add(ruled.Session, rule);
    }

    /// <summary>Another schema may have other tables and rules.</summary>
    public void Heed(TopicSpace space)
    {
        if (_space == (_space = space)) return;
        foreach (var listener in _bySession.Values.ToList()) Rouse(listener);
    }

    public void Rouse(FeedListener listener)
    {
        if (listener.Resting is not { } ruled) return;
        listener.Resting = null;
        _bySession.Remove(ruled.Session);
        foreach (var interest in ruled.Interests) tree.Add(interest.Filter, interest);
        foreach (var table in ruled.Rules.Keys) _byTable[table].Remove(ruled.Session);
    }

    /// <summary>A record that must be fetched from another node may be anybody's.</summary>
    public void RouseFor(Publication publication)
    {
        var rules = _byTable[publication.Table.Name];
        if (publication.NeedsReading && !publication.ReadAsync(broker).IsCompletedSuccessfully) _found.UnionWith(rules.All);
        else rules.Find(publication.Judged, _found);
        broker.Shown.Find(publication.TopicHash, _found);
        foreach (var session in _found)
            if (_bySession.TryGetValue(session, out var listener)) Rouse(listener);
        _found.Clear();
    }
}

/// <summary>The sessions that hold the record of a topic under a rule by row, by the topic's hash. Safe for any thread.</summary>
internal sealed class ShownTopics
{
    private readonly Lock _gate = new();
    private readonly Dictionary<ulong, List<object>> _sessions = [];

    public long Count { get; private set; }

    public void Add(ulong topic, object session)
    {
        using var alone = _gate.EnterScope();
        Count++;
        (_sessions.GetValueOrDefault(topic) ?? (_sessions[topic] = new(1))).Add(session);
    }

    public void Remove(ulong topic, object session)
    {
        using var alone = _gate.EnterScope();
        Count--;
        if (_sessions[topic].Remove(session) && _sessions[topic].Count == 0) _sessions.Remove(topic);
    }

    public void Find(ulong topic, HashSet<object> found)
    {
        lock (_gate)
            if (_sessions.TryGetValue(topic, out var holding)) found.UnionWith(holding);
    }
}
