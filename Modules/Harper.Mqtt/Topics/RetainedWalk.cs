using Harper.Actors.Operations;
using Harper.Core.Mqtt;
using Harper.Core.Permissions;
using Harper.Core.Residency;

namespace Harper.Actors.Mqtt.Topics;

/// <summary>
/// Reads the records that a new subscription matches, a page at a time. Between pages it holds only the last key, however slow the subscriber is.
/// </summary>
internal sealed class RetainedWalk(MqttBroker broker, Caller caller, TopicFilter filter, WalkPlace start)
{
    private readonly Queue<(Publication Publication, WalkPlace Before)> _page = new();

    /// <summary>The place after the page; null: no more follows it.</summary>
    private WalkPlace? _next = start;

    public static WalkPlace Beginning { get; } = new("", null);

    /// <summary>The place before the next record; null: all were passed.</summary>
    public WalkPlace? Place => _page.TryPeek(out var next) ? next.Before : _next;

    public Publication? Peek() => _page.TryPeek(out var next) ? next.Publication : null;

    public void Pass() => _page.Dequeue();

    /// <summary>Reads the next page, which may be empty. Nothing else may be called meanwhile.</summary>
    public async Task ReadAsync()
    {
        var (space, place) = (broker.Space, _next!);
        if (space.IsPartial && space.MayOmit(filter.Pattern)) throw TopicSpace.Unavailable();
        var table = space.TablesOf(filter).FirstOrDefault(each =>
            string.CompareOrdinal(each.Path, place.Path) >= 0 && caller.On(each.Database, each.Name).Granted.HasFlag(Grants.Read));
        if (table is null)
        {
            _next = null;
            return;
        }
        if (table.Path != place.Path) place = new WalkPlace(table.Path, null);
        var found = new List<RetainedRecord>();
        var last = TopicSource.Of(broker, table) is { } source
            ? await source.ReadPageAsync(space, table, filter, place.Key, found).ConfigureAwait(false)
            : null;
        var page = new List<(Publication, WalkPlace)>(found.Count);
        foreach (var (record, topic, properties) in found)
        {
            var whole = Publication.IsSelfContained(record.Record)
                ? Placement.Hide(record.Record) : await Publication.FetchAsync(broker, table, record.Key).ConfigureAwait(false);
            if (whole is { } value) page.Add((new Publication(broker, table, topic, value, record.Version, properties), place));
            place = new WalkPlace(table.Path, record.Key.Span.ToArray());
        }
        page.ForEach(_page.Enqueue);
        _next = last is null ? new WalkPlace(table.Path + '\0', null) : new WalkPlace(table.Path, last);
    }
}
