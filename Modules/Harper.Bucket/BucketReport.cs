using System.Text.Json;
using Harper.Actors.Cluster;
using Harper.Actors.Databases;
using Harper.Actors.Operations.Status;
using Harper.Core.Buckets;
using Harper.Core.Identity;
using Harper.Core.Metrics;
using Harper.Core.Schema;

namespace Harper.Actors.Buckets;

/// <summary>How the bucket of a node is doing, for status, metrics and alarms.</summary>
/// <param name="State">starting, taking a base, following or behind.</param>
/// <param name="LagMs">The age of the oldest write that the bucket may lack.</param>
/// <param name="Since">From when on it has every database of this node; null: it does not have them yet.</param>
/// <param name="Mark">Up to when.</param>
internal sealed record BucketReport(string Url, string State, double LagMs, string? Chain, double? Since, double? Mark, bool HasUsers, List<string> Alarms)
{
    /// <summary>After so many intervals without progress the bucket stands still.</summary>
    private const int StillRounds = 8;

    public required string Node { get; init; }

    public long ObjectsWritten { get; init; }

    public long BytesWritten { get; init; }

    /// <summary>Null: the node has no bucket.</summary>
    public static BucketReport? Of(BucketFeature bucket)
    {
        var (parts, writer) = (bucket.Parts, bucket.Writer is { } used && used.Naming.IsSame(bucket.Naming) ? used : null);
        if (bucket.Naming?.Url is not { } url || parts.Members.Current.Records.IsRemoved(parts.Node.Self)) return null;
        var (head, age) = (writer?.Sent, parts.Now - (writer?.CompleteAt ?? parts.Now));
        var lag = head is not null && bucket.Failure is null && parts.Node.Databases.All.All(database => HasAll(head, database)) ? 0 : Math.Max(0, age);
        var bases = head?.Databases.Select(each => head.Bases.Find(taken => taken.Database == each.Key && taken.Run == each.Value.Run)?.Time).ToList();
        var isNew = parts.Node.Databases.All.Any(one => writer?.IsWritten(one.Name) == true
            && head?.Databases.GetValueOrDefault(one.Name.Value)?.Run is var run && (run is null || run != one.Engine.Journal?.Run));
        var since = isNew || bases is null || !bases.TrueForAll(time => time <= head!.Mark) ? null : bases.Append(head!.Began).Max();
        var isStill = age > Math.Max(StillRounds * parts.Interval.TotalMilliseconds, bucket.Failure is null ? 30_000 : 0)
            || (head is null && bucket.Failure is not null);
        List<string> alarms = [.. (writer?.Troubles ?? []).Concat(Gaps(bucket)).Select(trouble => $"Bucket {url}: {trouble}")];
        if (isStill) alarms.Insert(0, $"The bucket {url} is {age / 1000:0} s behind: {bucket.Failure ?? "it is slower than the writes, or does not answer"}");
        var state = isStill || bucket.Failure is not null ? "behind" : head is null ? "starting" : since is null ? "taking a base" : "following";
        return new BucketReport(url, state, Math.Round(lag), head?.Chain, since, head?.Mark, bucket.Word.HasUsers, alarms)
        {
            Node = parts.Node.Self.Value,
            ObjectsWritten = writer?.Bucket.Puts ?? 0,
            BytesWritten = writer?.Bucket.PutBytes ?? 0,
        };
    }

    /// <summary>What the bucket would lack once a member has left; null: nothing.</summary>
    public static string? WithoutMember(BucketFeature bucket, NodeName leaving)
    {
        var writers = bucket.Peers.Heard.Append(new(bucket.Parts.Node.Self, bucket.Word)).Where(each => each.Key != leaving);
        return bucket.Naming?.Url is not { } url || writers.Any(each => each.Value.HasUsers) ? null
            : $"No node that stays is known to write users, keys and applications to {url}: run set_bucket on one that has them";
    }

    public PartStatus AsPart() => Alarms is [var first, ..] ? new("bucket", PartStatus.Error, first) : new("bucket");

    public void WriteTo(Utf8JsonWriter status)
    {
        status.WritePropertyName("bucket");
        JsonSerializer.Serialize(status, this, OtherNodes.Json);
    }

    public void AddTo(MetricReading reading)
    {
        reading.Add(MetricCatalogue.BucketLag, LagMs / 1000);
        reading.Add(MetricCatalogue.BucketRestorable, Since is not null);
        reading.Add(MetricCatalogue.BucketObjects, ObjectsWritten);
        reading.Add(MetricCatalogue.BucketBytes, BytesWritten);
    }

    private static bool HasAll(ChainHead head, IDatabaseHandle database) => database.Engine.Journal is not { } mark
        || (head.Databases.GetValueOrDefault(database.Name.Value) is { } state && state.Position >= database.LogEnd && state.Journal >= mark.Last);

    /// <summary>What a restore would lack although this node writes all that it should.</summary>
    private static IEnumerable<string> Gaps(BucketFeature bucket)
    {
        var (parts, heard) = (bucket.Parts, bucket.Peers.Heard.ToList());
        if (!bucket.Word.HasUsers && bucket.Peers.Present.All(peer => heard.Exists(each => each.Key == peer && !each.Value.HasUsers)))
            yield return "no node in reach writes users and applications: run set_bucket on one that has them";
        if (parts.Node.Databases.All.All(database => database.Engine.Catalog.Policy.Allows(TableFeature.WholeBackup))) yield break;
        foreach (var (peer, _) in heard.Where(each => each.Value.Url is null
            && parts.Node.Databases.All.Any(one => BucketRules.HasShare(one.Engine, each.Key))))
            yield return $"{peer} writes to no bucket, so its share of the spread tables may be in none: name the bucket there";
    }
}
