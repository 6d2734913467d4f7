using System.Text;
using Harper.Actors.Operations;
using Harper.Actors.Routing;
using Harper.Actors.Routing.Following;
using Harper.Core;
using Harper.Core.Keys;
using Harper.Core.Messages;
using Harper.Core.Mqtt;
using Harper.Core.Permissions;
using Harper.Core.Reading;
using Harper.Core.Residency;
using Harper.Core.Schema;

namespace Harper.Actors.Mqtt.Topics;

/// <summary>
/// Reads the records that a new subscription matches, a page at a time. Between pages it holds only the last key, however slow the subscriber is.
/// </summary>
internal sealed class RetainedWalk(MqttBroker broker, Caller caller, TopicFilter filter, WalkPlace start)
{
    private const int PageBytes = 64 << 10, PageKeys = 2048;

    private readonly Queue<(Publication Publication, WalkPlace Before)> _page = new();
    private readonly Func<string, bool> _wants = topic => filter.Matches(topic);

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
        var table = space.TablesOf(filter).FirstOrDefault(each =>
            string.CompareOrdinal(each.Path, place.Path) >= 0 && caller.On(each.Database, each.Name).Granted.HasFlag(Grants.Read));
        if (table is null)
        {
            _next = null;
            return;
        }
        if (table.Path != place.Path) place = new WalkPlace(table.Path, null);
        var found = new List<(VisibleRecord Record, string Topic, byte[] Properties)>();
        var last = broker.RoutedOf(table) is { } routed
            ? await AskAsync(routed, space, table, place.Key, found).ConfigureAwait(false)
            : Scan(space, table, place.Key, found);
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

    /// <summary>The same as <see cref="Scan"/> among all holders of a routed table.</summary>
    private async Task<byte[]?> AskAsync(RoutedTable routed, TopicSpace space, TopicTable table, byte[]? after, List<(VisibleRecord, string, byte[])> found)
    {
        var keys = !filter.IsExact ? PrefixIn(table, table.Definition, ref after)
            : after is null ? TopicSpace.KeyOf(table, filter.Pattern)?.Key.Span.ToArray() : null;
        if (keys is null) return null;
        using var use = new FeedUse(routed);
        await use.Feed.Ready.ConfigureAwait(false);
        use.Feed.BeginsWithRecords();
        var (records, last) = await RetainedKeys.ReadAsync(
            routed, keys, filter.IsExact, after, key => broker.WantedTopic(space, table, key, _wants) is not null, default).ConfigureAwait(false);
        found.AddRange(records.Select(each => (each.Record, space.TopicOf(table, each.Record.Key)!, each.Properties)));
        return last;
    }

    /// <summary>The beginning of the keys that can match; null: none can. A walk that begins moves to the place before them.</summary>
    private byte[]? PrefixIn(TopicTable table, TableDefinition definition, ref byte[]? after)
    {
        // Keys that are texts lie together by their beginning. A beginning that may spell a number or a date says nothing about the stored key.
        var text = filter.KeyPrefixBelow(table.Path)!;
        if (Encoding.UTF8.GetByteCount(text) > RecordKey.MaxBytes) return null;
        var isText = text.Length > 0 && (definition.KeyType is "ID" or "String" || (definition.KeyType is null or "Any" && char.IsLetter(text[0])));
        var prefix = isText ? KeyCodec.FromText(text).Span.ToArray() : [];
        if (after is null && prefix.Length > 0) after = [.. prefix[..^1], (byte)(prefix[^1] - 1), byte.MaxValue];
        return prefix;
    }

    /// <returns>The last key that was looked at; null: the table has no further ones that match.</returns>
    private byte[]? Scan(TopicSpace space, TopicTable table, byte[]? after, List<(VisibleRecord, string, byte[])> found)
    {
        using var view = broker.Databases.Find(table.Database)?.OpenView();
        if (view?.Catalog.Find(table.Name) is not { } definition) return null;
        var bytes = 0L;
        if (filter.IsExact)
        {
            if (after is null && TopicSpace.KeyOf(table, filter.Pattern) is { } key && view.TryRead(definition, key, out var record)) Note(record);
            return null;
        }

        if (PrefixIn(table, definition, ref after) is not { } prefix) return null;
        using var records = view.Scan(definition, after is null ? null : new RecordKey(after));
        for (var looked = 1; records.MoveNext() && records.Current.Key.Span.StartsWith(prefix); looked++)
        {
            Note(records.Current);
            if (bytes >= PageBytes || Threshold.RetainedKeys.IsReached(looked, PageKeys)) return records.Current.Key.Span.ToArray();
        }
        return null;

        void Note(in VisibleRecord record)
        {
            if (broker.WantedTopic(space, table, record.Key, _wants) is not { } topic) return;
            found.Add((record.Copy(), topic, view.ReadProperties(definition, record).ToArray()));
            bytes += PartialRow.Weight(record.Record) + found[^1].Item3.Length + 256;
        }
    }
}
