using System.Buffers;
using System.Security.Cryptography;
using System.Text.Json;
using Harper.Actors.Buckets;
using Harper.Core.Buckets;
using Harper.Core.Identity;
using Harper.Core.Json;
using Harper.Core.Reading;
using Harper.Core.Values;
using Harper.Host.Buckets;
using Harper.Storage.Rocks;
using Harper.Tests.Buckets;
using Harper.Tests.Model.Expected;
using Harper.Tests.Model.Real;
using Harper.Tests.Model.Roads;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Model.Steps;

/// <summary>The bucket of one history, and the moments that are restored from it at the end.</summary>
internal sealed class KeptMoments(World world) : IAsyncDisposable
{
    private readonly TemporaryFolder _folder = new();
    private readonly List<(double Time, Dictionary<Table, IReadOnlyDictionary<string, RecordValues>> Tables)> _moments = [];

    private IEnumerable<RealNode> Nodes => world.Expected.Nodes.Where(world.Expected.Runs).Select(node => world.Real[node]);

    public async Task BeginAsync()
    {
        foreach (var node in Nodes) await node.DoAsync(new TestBucket("file://" + _folder.Path).Naming);
        foreach (var node in Nodes)
            await Wait.UntilAsync(async () => (await node.DoAsync(new { operation = "bucket_status" })).Member("state").ValueEquals("following"), "a base");
    }

    /// <summary>A moment holds what all nodes have once they have met without a further write.</summary>
    public async Task NoteAsync()
    {
        world.Real.Clock.Move(TimeSpan.FromSeconds(1));
        var time = world.Real.Clock.NowMs;
        world.Real.Clock.Move(TimeSpan.FromSeconds(1));
        await new Heal().RunAsync(world);
        await world.ReplicateAsync();
        _moments.Add((time, world.Expected.Tables.ToDictionary(table => table, IReadOnlyDictionary<string,
            RecordValues> (table) => world.Expected.Search('a', new Query(table)))));
    }

    public async Task AuditAsync()
    {
        await NoteAsync();
        foreach (var node in Nodes) await node.Bucket.ReachAsync(_moments[^1].Time, default).WaitAsync(Wait.Deadline);
        using var stores = new RocksStoreFactory(RocksSettings.Default);
        using var bucket = new SealedBucket(new FolderBucket(_folder.Path), TestBucket.Passphrase);
        var tools = new RebuildTools(stores, BucketModule.OpenReplica, (_, _, _) => { });
        try
        {
            foreach (var (time, tables) in _moments)
            {
                var wish = new RestoreWish(new NodeName("restored"), null) { Until = time, Database = "data", CrossesBorders = true };
                var cluster = await StoredCluster.FindAsync([bucket], wish, default);
                var plan = (await cluster.PlanAsync(wish, default)).Databases[0];
                using var replica = await new DatabaseRebuild(cluster, plan, tools, default).WholeAsync(_folder.Below("restored"), acceptsLoss: false, []);
                using var view = replica.Engine.OpenView(time);
                foreach (var (table, expected) in tables)
                    if (World.Compare(world.By(Via.Operations, 'a'), expected, RecordsOf(view, table)) is { } difference)
                        throw new Difference(Law.MomentsComeBack, $"{table}: {difference}");
            }
        }
        catch (InvalidDataException refused)
        {
            throw new Difference(Law.MomentsComeBack, refused.Message);
        }
    }

    public async ValueTask DisposeAsync()
    {
        if (!world.Real.IsSpent) await new Heal().RunAsync(world);
        foreach (var node in Nodes) await node.DoAsync(new { operation = "set_bucket", url = "none" });
        await Wait.UntilAsync(() => Nodes.All(node => node.Data!.Engine.Journal is null), "no journal is kept");
        await Wait.UntilAsync(() => Record.Exception(_folder.Dispose) is null, "the bucket is removed");
    }

    private static IEnumerable<JsonElement> RecordsOf(IReadView view, Table table)
    {
        using var records = view.Scan(view.Catalog.Find(new(table.Name))!);
        while (records.MoveNext())
        {
            var files = BlobValue.Files(records.Current.Record) ?? [];
            if (files.Exists(file => Convert.ToHexStringLower(SHA256.HashData(view.ReadContent(file) ?? [])) != file))
                throw new Difference(Law.MomentsComeBack, $"a blob of {table} has lost its content");
            var bytes = new ArrayBufferWriter<byte>();
            using (var json = new Utf8JsonWriter(bytes)) JsonRecordWriter.Write(records.Current.Record, json);
            yield return JsonElement.Parse(bytes.WrittenSpan);
        }
    }
}

internal sealed record BucketBegins : Step
{
    public override bool Applies(World world) => world.Expected.IsWhole;

    public override Task RunAsync(World world) => (world.Moments = new KeptMoments(world)).BeginAsync();

    public override string ToString() => "all nodes begin to write to a bucket";
}

internal sealed record NoteMoment : Step
{
    public override bool Applies(World world) => world.Moments is not null;

    public override Task RunAsync(World world) => world.Moments!.NoteAsync();

    public override string ToString() => "this moment will be restored; all nodes run and reach each other";
}
