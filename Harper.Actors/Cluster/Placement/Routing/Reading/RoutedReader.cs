using System.Collections.Immutable;
using Harper.Actors.Callers;
using Harper.Actors.Residency;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Reading;
using Harper.Core.Records;
using Harper.Core.Residency;
using Harper.Core.Routing;
using Harper.Core.Schema;
using Harper.Core.Values;

namespace Harper.Actors.Routing;

/// <summary>One routed table as one request reads it. Used by one thread at a time.</summary>
/// <param name="now">The time by which records have expired.</param>
internal sealed class RoutedReader(RoutedTable routed, TableDefinition table, double now)
{
    private readonly VisibleRecords _visible = new(now);
    private readonly Core.Commit.DisguisedAttributes? _disguised = routed.Table.Notes?.Disguised;

    public RoutedTable Routed => routed;

    public TableDefinition Table => table;

    public double Now => now;

    /// <summary>Null: the request has no session.</summary>
    public SessionReads? Session { get; init; }

    public ExpiryWatch? Watch { get; init; }

    /// <summary>What the session has written or seen of other origins. This node's own writes are here until their holders have them.</summary>
    public ImmutableDictionary<NodeName, double>? AtLeast =>
        field ??= Session?.AtLeast(routed.Table.Database.Name, Origins, routed.Self) is var seen
            && routed.Table.Database.Passed is { IsEmpty: false } passed
            ? passed.With(seen)
            : seen;

    /// <summary>The members, and the attached nodes that have written. The changes of originals come in no order that a version could name.</summary>
    private IEnumerable<NodeName> Origins => routed.Members.Union(routed.Table.Database.Engine.Positions.Through.Keys
        .Where(origin => routed.Table.IsPeer(origin) && !routed.Table.Database.Engine.Positions.Cursors.ContainsKey(origin)));

    /// <inheritdoc cref="StretchQuestion.Among"/>
    public static ImmutableArray<int> Among(Layout layout, List<NodeName> asked) => [.. asked.Select(layout.IndexOf).Where(index => index >= 0)];

    public static Stamp[] StampsOf(ImmutableDictionary<NodeName, double> versions) => [.. versions.Select(each => new Stamp(each.Value, each.Key))];

    /// <summary>This node, and then the others that may have records of a search.</summary>
    public List<NodeName> NodesToAsk(SoughtPlace? place, Func<NodeName, bool> mayAsk)
    {
        // A record that this node has just moved into the place may still lie outside it.
        var isNarrow = place is { IsCertain: true } && !HasPassingRows();
        return [routed.Self, .. routed.Members.Where(node => node != routed.Self && mayAsk(node) && (!isNarrow || place!.Nodes.Contains(node)))];
    }

    /// <exception cref="Core.Operations.OperationError">502: some key is not known.</exception>
    public async ValueTask<FoundRows> FindAsync(IReadOnlyList<RecordKey> keys, IReadView? own, CancellationToken cancellation)
    {
        var found = await RoutedLookup.FindAsync(routed.Table, keys, new() { Own = own, AtLeast = AtLeast }, cancellation).ConfigureAwait(false);
        return found.Failure is { } failure ? throw failure : found;
    }

    /// <summary>The records that there are under these keys.</summary>
    public async Task<List<VisibleRecord>> ReadAsync(List<RecordKey> keys, CancellationToken cancellation)
    {
        var rows = await FindAsync(keys, own: null, cancellation).ConfigureAwait(false);
        return [.. keys.Select((key, at) => See(key, rows[at])).OfType<VisibleRecord>()];
    }

    /// <summary>Null: readers do not see the row.</summary>
    public VisibleRecord? See(RecordKey key, Row? row)
    {
        if (row is null) return null;
        Session?.Saw(routed.Table.Database.Name, row);
        if (!_visible.TrySee(table, key, row, out var record)) return null;
        _disguised?.Note(row.Value);
        if (BlobValue.Files(row.Value) is { } files) Following.RoutedBlobs.Require(routed, key, files);
        if (Watch is not null && record.ExpiresAt is { } expiry && !(Watch.First <= expiry)) Watch.First = expiry;
        return record;
    }

    /// <summary>Tells the session what a <see cref="ShownAnswer"/> has shown, and gives its body.</summary>
    public ReadOnlyMemory<byte> BodyOf(ReadOnlyMemory<byte> answer)
    {
        var (versions, body) = ShownAnswer.Read(answer);
        Session?.Saw(routed.Table.Database.Name, StampsOf(versions));
        return body;
    }

    /// <summary>Where this node's passing rows stand in a scan. No index has them, and their holders may not have them yet.</summary>
    public Queue<ScannedRow> PassingPlaces(StretchQuestion question)
    {
        using var view = routed.Table.Database.OpenView();
        var places = new List<IndexPlace>();
        foreach (var key in view.LivePassingKeys(routed.Table.In(view.Catalog) ?? throw RoutedReads.Dropped(routed.Table)))
            if (view.TryRead(table, key, out var record) && question.PlaceOf(record) is { } place && question.IsAhead(place)) places.Add(place);
        return new(places.Order(question.Walk).Select(place => new ScannedRow(place, null)));
    }

    /// <summary><see cref="AtLeast"/>, and the writes of this node that are on their way to another.</summary>
    public ImmutableDictionary<NodeName, double>? WithOwnWrites(NodeName node) => node != routed.Self && routed.Deliveries.OwedTo(node) is > 0 and var owed
        ? (AtLeast ?? ImmutableDictionary<NodeName, double>.Empty).SetItem(routed.Self, owed) : AtLeast;

    /// <summary>Without a header the node has not answered. Without an answer it is not as calm as the question needs.</summary>
    public async Task<(RoutedHeader? Header, T? Answer, string? Failure)> AskAsync<T>(
        NodeName node, byte topic, StretchQuestion question, Layout layout, Func<ReadOnlyMemory<byte>, T> read, TimeSpan patience,
        EarlierRecords? earlier, CancellationToken cancellation)
        where T : class
    {
        // A node of an earlier release may have returned since the statement was planned. The coordinator tests each record again.
        if (question.Statement is { IsTyped: true } && !routed.Table.Holders.EvaluatesTyped(node))
        {
            if (topic != ReadAnswers.Stretch) return (null, null, "it runs an earlier version");
            question = question with { Statement = null };
        }

        // Where holders answer for themselves, they must have this node's writes. Otherwise its passing rows stand in.
        var atLeast = question.Among.IsEmpty ? AtLeast : WithOwnWrites(node);
        topic = ReadAnswers.TopicOf(topic, question);
        var (answer, failure) = await routed.AskAsync(node, topic, question.Write(), patience, cancellation, atLeast, layout, earlier).ConfigureAwait(false);
        try
        {
            return answer is null ? (null, null, failure) : (answer.Header, answer.Body.IsEmpty ? null : read(answer.Body), null);
        }
        catch (Exception malformed) when (malformed is InvalidDataException or ValueFormatException)
        {
            return (null, null, malformed.Message);
        }
    }

    private bool HasPassingRows()
    {
        using var view = routed.Table.Database.OpenView();
        return routed.Table.In(view.Catalog) is { } present && view.PassingKeys(present).Any();
    }
}
