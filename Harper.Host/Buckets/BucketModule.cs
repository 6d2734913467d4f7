using System.Text.Json;
using Harper.Actors.Buckets;
using Harper.Actors.Node;
using Harper.Actors.Operations.Backup;
using Harper.Core.Buckets;
using Harper.Core.Commit;
using Harper.Core.Configuration;
using Harper.Core.Identity;
using Harper.Core.Operations;
using Harper.Core.Storage;
using Harper.Core.Unicode;
using Harper.Host.Composition;
using Harper.Host.Configuration;
using Harper.Host.Modules;
using Harper.Host.Schema;
using Microsoft.Extensions.Logging;

namespace Harper.Host.Buckets;

/// <summary>Plugs in the backup to a bucket, with its operations and its status.</summary>
internal sealed class BucketModule : INodeModule
{
    private readonly HarperConfig _config;
    private BucketFeature? _bucket;

    /// <exception cref="HostStartException">The node would serve half a restore, or its bucket lacks a secret.</exception>
    public BucketModule(HarperConfig config)
    {
        _config = config;
        if (Directory.Exists(RestoreFolderOf(config)))
            throw new HostStartException($"a restore into {config.RootPath} is not finished: run harper restore again", HostStartException.StoreFailed);
        try
        {
            _ = BucketKeys.NamingOf(config.Values!, 0);
        }
        catch (OperationError wrong)
        {
            throw new HostStartException(wrong.Message, HostStartException.BadConfiguration);
        }
    }

    /// <summary>The bucket, once the module has registered.</summary>
    public BucketFeature Bucket => _bucket!;

    /// <summary>Exists while a restore from a bucket is not finished. No database has a folder of this name.</summary>
    public static string RestoreFolderOf(HarperConfig config) => Path.Combine(config.Storage.Path, "+restore");

    public static string FolderOf(HarperConfig config) => Path.Combine(RootFolder.KeysOf(config), "bucket");

    public static SealedBucket Open(BucketNaming naming, IBucket? cache = null)
    {
        var address = BucketAddress.Parse(naming.Url!);
        IBucket objects = address.Bucket is null ? new FolderBucket(address.Path) : new S3Bucket(address, naming);
        return new SealedBucket(objects, Normalization.FormsOf(naming.Passphrase!)) { Cache = cache };
    }

    /// <summary>Nothing is synced until the end, because a database whose restore is cut off begins anew.</summary>
    public static DatabaseEngine OpenReplica(IOrderedStore store, DatabaseName name, NodeName node, double now) => DatabaseEngine.Open(
        store, name, node, EngineSettings.Default with { Sync = false, GuardsBorders = false, Computed = new ComputedExpressions() }, now, Guid.NewGuid);

    public void Register(ModuleContext node)
    {
        var (config, services) = (_config, node.Running.Services);
        var parts = new BucketParts(services, node.Cluster.View, node.Cluster.Others, new ApplicationFiles(node.Components.Store))
        {
            Configured = Configured(config, services.Clock.NowMs),
            Interval = config.Get<TimeSpan>(ConfigCatalogue.BucketInterval),
            Retention = new ChainRetention(config.Get<TimeSpan>(ConfigCatalogue.BucketRetention).TotalMilliseconds),
            IsInPlace = config.Get<bool>(ConfigCatalogue.BucketInPlace),
            FromPeers = config.Get<bool>(ConfigCatalogue.BucketInPlace) ? "none" : config.Get<string>(ConfigCatalogue.BucketFromPeers)!,
            Folder = FolderOf(config),
            Log = node.Loggers.CreateLogger<BucketFeature>(),
            Scratch = RootFolder.SpoolOf(config),
            Open = naming => Open(naming),
            OpenReplica = OpenReplica,
        };
        var bucket = _bucket = new BucketFeature(parts, props => node.Running.AdoptAsync(props, NodePaths.Bucket));
        try
        {
            bucket.Load();
        }
        catch (JsonException)
        {
            throw new HostStartException($"{parts.Folder} is damaged: remove it, and name the bucket again", HostStartException.BadConfiguration);
        }

        node.Operations.Add(new BucketOperations(bucket, node.Running.Jobs, node.JobData));
        node.Status.Add(() => BucketReport.Of(bucket) is { } report ? [report.AsPart()] : []);
        node.Cluster.AddAlarms(() => BucketReport.Of(bucket)?.Alarms ?? []);
        node.Cluster.AddRemovalWarning(leaving => BucketReport.WithoutMember(bucket, leaving));
        node.Cluster.AddStatus(status => BucketReport.Of(bucket)?.WriteTo(status));
        node.Monitoring.AddMetrics(reading => BucketReport.Of(bucket)?.AddTo(reading));
    }

    public Task StartAsync() => Bucket.StartAsync();

    public ValueTask StopAsync() => _bucket?.StopAsync() ?? default;

    private static BucketNaming? Configured(HarperConfig config, double now)
    {
        var since = new ConfiguredSince(FolderOf(config));
        if (BucketKeys.NamingOf(config.Values!, 0) is { } naming)
            return naming with { Changed = since.TimeOf(naming, now), IsInPlace = config.Get<bool>(ConfigCatalogue.BucketInPlace) };
        since.Forget();
        return null;
    }
}
