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

/// <summary>What the model had at a moment to which a history can go back.</summary>
/// <param name="Cluster">A chain of the cluster that ran then.</param>
/// <param name="Lives">A number for each table that was made anew, which changes each time.</param>
/// <param name="Rewind">Sets the model back to the moment.</param>
internal sealed record NotedMoment(
    double Time, string Cluster, Dictionary<Table, Dictionary<string, RecordValues>> Tables, Dictionary<Table, int> Lives, Action Rewind)
{
    public Dictionary<string, RecordValues> RecordsOf(Table table) => Tables.GetValueOrDefault(table) ?? [];
}

/// <summary>The bucket of one history, and the moments that are restored from it at the end.</summary>
internal sealed class KeptMoments(World world) : IAsyncDisposable
{
    private readonly TemporaryFolder _folder = new();
    private readonly List<NotedMoment> _moments = [];
    private Dictionary<Table, int> _lives = [];
    private int _lastLife;

    public bool HasAny => _moments.Count > 0;

    /// <summary>A chain of the cluster that runs now.</summary>
    public string Cluster { get; private set; } = "";

    /// <summary>The records that an undo has written.</summary>
    public HashSet<(Table, string)> Undone { get; } = [];

    private string Url => "file://" + _folder.Path;

    private IEnumerable<RealNode> Nodes => world.Expected.Nodes.Where(world.Expected.Runs).Select(node => world.Real[node]);

    public async Task BeginAsync()
    {
        foreach (var node in Nodes) await node.DoAsync(new TestBucket(Url).Naming);
        await UntilWrittenAsync();
        Cluster = world.Real['a'].Bucket.Word.Chain!;
    }

    /// <summary>Waits until the bucket has the present moment.</summary>
    public async Task UntilWrittenAsync()
    {
        foreach (var node in Nodes)
        {
            await Wait.UntilAsync(async () => (await node.DoAsync(new { operation = "bucket_status" })).Member("state").ValueEquals("following"), "a base");
            await node.Bucket.ReachAsync(world.Real.Clock.NowMs, default).WaitAsync(Wait.Deadline);
        }
    }

    public NotedMoment Before(int back) => _moments[Math.Max(0, _moments.Count - 1 - back)];

    public void NoteMadeAnew(Table table) => _lives[table] = ++_lastLife;

    public bool IsMadeAnew(Table table, NotedMoment since) => since.Lives.GetValueOrDefault(table) != _lives.GetValueOrDefault(table);

    /// <summary>The restored cluster writes to the same prefix, so that later steps can go back to the moments of both.</summary>
    public async Task RestoreAsync(NotedMoment moment)
    {
        await UntilWrittenAsync();
        moment.Rewind();
        _lives = new(moment.Lives);
        await world.Real.RestoreAsync(Url, moment.Time, moment.Cluster, world.Expected.ReleaseAt('a'));
        await world.UntilPlacedAsync();
        await BeginAsync();
    }

    /// <summary>A moment holds what all nodes have once they have met without a further write.</summary>
    public async Task NoteAsync()
    {
        world.Real.Clock.Move(TimeSpan.FromSeconds(1));
        var time = Math.Floor(world.Real.Clock.NowMs);
        world.Real.Clock.Move(TimeSpan.FromSeconds(1));
        await new Heal().RunAsync(world);
        await world.ReplicateAsync();
        var tables = world.Expected.Tables.ToDictionary(table => table, table => world.Expected.Search('a', new Query(table)));
        _moments.Add(new NotedMoment(time, Cluster, tables, new(_lives), world.Expected.Save()));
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
            foreach (var (time, chain, tables, _, _) in _moments)
            {
                var wish = new RestoreWish(new NodeName("restored"), null) { Until = time, Cluster = chain, Database = "data", CrossesBorders = true };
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
    public override bool Applies(World world) => world is { Expected.IsWhole: true, Moments: null };

    public override Task RunAsync(World world) => (world.Moments = new KeptMoments(world)).BeginAsync();

    public override string ToString() => "all nodes begin to write to a bucket";
}

internal sealed record NoteMoment : Step
{
    public override bool Applies(World world) => world.Moments is not null;

    public override Task RunAsync(World world) => world.Moments!.NoteAsync();

    public override string ToString() => "this moment will be restored; all nodes run and reach each other";
}
