using System.Collections.Immutable;
using Harper.Actors.Databases;
using Harper.Core.Buckets;
using Harper.Core.Identity;
using Harper.Core.Schema;

namespace Harper.Actors.Buckets;

/// <summary>Writes the chain of this node, one round after the other. A round that finds nothing new makes no request.</summary>
internal sealed class ChainWriter
{
    private const int SegmentBytes = 4 << 20, LeastBytes = 256 << 10;

    /// <summary>So often an idle node renews its mark, and any node tidies its chain.</summary>
    private const double UpkeepMs = 3_600_000;

    private readonly BucketParts _parts;
    private readonly BucketPeers _peers;
    private readonly ChainFiles _files;
    private readonly DatabaseFollower _follower;
    private readonly BaseTaking _bases;
    private readonly OtherClusters _others;

    /// <summary>The bundles of blobs since this writer began, which no head names.</summary>
    private readonly List<Bundle> _blobs = [];
    private ChainHead? _head;
    private List<DatabaseCatalog> _catalogs = [];
    private Task<ChainUpkeep.Outcome>? _upkeep;
    private string? _upkeepFailure;
    private double _tidiedAt, _newest, _ownNewest;
    private volatile ChainHead? _sent;

    public ChainWriter(BucketParts parts, BucketNaming naming, BucketPeers peers, Action wake)
    {
        (_parts, Naming, _peers, Bucket, _tidiedAt) = (parts, naming, peers, parts.Open(naming), parts.Now);
        _follower = new DatabaseFollower(parts, parts.IsInPlace && naming.IsInPlace);
        (_files, _bases) = (new ChainFiles(parts, Bucket, naming.Url!), new BaseTaking(parts, Bucket, _follower, wake));
        _others = new OtherClusters(parts, Bucket);
        CompleteAt = parts.Node.Databases.All.Min(DatabaseFollower.OldestWaiting) ?? parts.Now;
    }

    public BucketNaming Naming { get; }

    public SealedBucket Bucket { get; }

    /// <summary>The last head that the bucket has.</summary>
    public ChainHead? Sent => _sent;

    /// <summary>The bucket has all that was committed here up to this time, or the writer began then.</summary>
    public double CompleteAt { get; private set; }

    /// <summary>A peer that names a bucket gets no hashes of passwords, no applications and no databases that are this node's own.</summary>
    public bool WritesAll => !Naming.IsFromPeer || _parts.FromPeers == "all";

    /// <summary>What is wrong although segments are written.</summary>
    public IReadOnlyList<string> Troubles { get; private set; } = [];

    private double UpkeepEveryMs => Math.Min(UpkeepMs, _parts.Retention.BaseEveryMs);

    /// <param name="wanted">A time that the mark should reach although nothing has changed.</param>
    /// <returns>Whether more is waiting.</returns>
    public async Task<bool> RunAsync(double wanted, CancellationToken cancellation)
    {
        _head ??= await _files.OpenAsync(cancellation).ConfigureAwait(false);
        await SendAsync(cancellation).ConfigureAwait(false);
        await TidyAsync(cancellation).ConfigureAwait(false);

        // A survivor that has joined a restored cluster must not tie the two together.
        if (_head.Era != _parts.Era) _head = await _files.BeginAsync(_head, cancellation).ConfigureAwait(false);

        // The time is taken last, so that the mark reaches the bases which the head offers.
        var (before, based, now) = (_head, await _bases.CollectAsync(_head).ConfigureAwait(false), _parts.Now);
        var databases = _parts.Node.Databases.All.Where(database => IsWritten(database.Name)).ToList();
        var (head, changes, reached) = await ReadAsync(_peers.Describe(based), databases, now, cancellation).ConfigureAwait(false);
        var catalogs = databases.ConvertAll(database => database.Engine.Catalog);
        var hasSchema = _bases.Begin(head, WritesAll, cancellation) || before.Number == 0
            || !catalogs.SequenceEqual(_catalogs, ReferenceEqualityComparer.Instance);
        var isNews = hasSchema || head.Bases != before.Bases || head.Databases.Any(each => each.Value.Run != before.Databases.GetValueOrDefault(each.Key)?.Run);
        if (isNews) _ownNewest = head.Bases.Select(each => each.Time).Append(head.Mark).Append(_ownNewest).Max();
        if (isNews || changes.Count > 0 || BucketPeers.Differ(head, before) || before.Mark < new[] { wanted, _newest, _ownNewest, now - UpkeepEveryMs }.Max())
        {
            head = _parts.Retention.Trim(hasSchema ? head with { SchemaAt = head.Number } : head, _bases.Begun);
            head = head with { UsedKeys = UsedKeys.Parse(head.UsedKeys).With(databases.SelectMany(one => one.Engine.GeneratedKeys(now))).ToText() };
            var schema = hasSchema ? Segment.SchemaOf(databases.Select(database => database.Engine)) : default;
            _catalogs = [];
            await _files.KeepAsync(new Segment(head, schema, changes), cancellation).ConfigureAwait(false);
            (_head, _catalogs) = (head, catalogs);
            _blobs.AddRange(changes.Select(part => part.Blobs).OfType<Bundle>());
            await SendAsync(cancellation).ConfigureAwait(false);
        }

        CompleteAt = Math.Min(now, reached);
        _others.LookIfDue(_head, cancellation);
        string?[] failures = [_bases.Failure, _upkeepFailure, _others.TroubleBeside(_head)];
        Troubles = [.. databases.Select(_follower.RefusalOf).Concat(LeftOut()).Concat(failures).OfType<string>()];
        _peers.Owe(Math.Min(_ownNewest, _head.Mark));
        return double.IsFinite(reached);
    }

    /// <summary>Waits for the work beside the rounds, which must have been cancelled.</summary>
    public async Task CloseAsync()
    {
        await Task.WhenAll(_bases.Running, _others.Running, _upkeep ?? Task.CompletedTask).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Bucket.Dispose();
    }

    public bool IsWritten(DatabaseName name) => WritesAll || (!name.IsSystem && _parts.Members.Settings.Databases.Includes(name));

    private IEnumerable<string> LeftOut() => _parts.Node.Databases.Closed.Select(name => $"the database '{name}' is closed, and so not written").Concat(
        from database in _parts.Node.Databases.All
        where !database.Name.IsSystem && !IsWritten(database.Name)
        select $"the database '{database.Name}' does not replicate, so it is written only after set_bucket on this node");

    private async Task SendAsync(CancellationToken cancellation)
    {
        await _files.SendAsync(cancellation).ConfigureAwait(false);
        if (_head!.Number > 0) _sent = _head;
        foreach (var database in _parts.Node.Databases.All)
        {
            if (!IsWritten(database.Name)) await DatabaseFollower.EndAsync(database).ConfigureAwait(false);
            else if (_head.Databases.TryGetValue(database.Name.Value, out var state))
                await DatabaseFollower.ConfirmAsync(database, state).ConfigureAwait(false);
        }
    }

    private async Task<(ChainHead Head, List<SegmentPart> Changes, double Reached)> ReadAsync(
        ChainHead before, List<IDatabaseHandle> databases, double now, CancellationToken cancellation)
    {
        _follower.BeginRound();
        var (states, changes, reached) = (ImmutableDictionary.CreateBuilder<string, DatabaseHead>(), new List<SegmentPart>(), double.PositiveInfinity);
        foreach (var database in databases)
        {
            var (name, room) = (database.Name.Value, Math.Max(LeastBytes, SegmentBytes - changes.Sum(part => part.Changes.Length)));
            var read = await _follower.ReadAsync(database, before.Databases.GetValueOrDefault(name), before.Mark, room).ConfigureAwait(false);
            (states[name], reached) = (read.Head, Math.Min(reached, read.Reached));
            if (read.Changes.IsEmpty) continue;
            var bundle = ObjectNames.NewBundle(before.Chain, before.Number + 1, Guid.NewGuid());
            var blobs = read.Blobs.Count == 0 ? null
                : await BundleStream.PackAsync(Bucket, bundle, to => BlobBundle.WriteAsync(database, read.Blobs, to, cancellation), cancellation)
                .ConfigureAwait(false);
            changes.Add(new SegmentPart(name, blobs, read.Changes));
            _newest = read.Origins.Values.Append(_newest).Max();
            _ownNewest = read.Origins.Where(origin => before.Peers.GetValueOrDefault(origin.Key.Value)?.Chain is null).Select(origin => origin.Value)
                .Append(_ownNewest).Max();
        }

        foreach (var name in _parts.Node.Databases.Closed.Where(IsWritten).Select(closed => closed.Value).Except(states.Keys).ToList())
            states[name] = (before.Databases.GetValueOrDefault(name) ?? new(default, 0, 0, 0)) with { Run = Guid.Empty, Obstacle = "it was closed" };
        var drops = ((IDatabaseDirectory)_parts.Node.Databases).Dropped.ToDictionary(drop => drop.Name.Value, drop => drop.Time);
        var head = before with
        {
            Number = before.Number + 1,
            Mark = Math.Max(before.Mark, Math.Min(Math.BitDecrement(now), reached)),
            Shard = _parts.Members.Settings.Shard,
            Databases = states.ToImmutable(),
            Dropped = before.Databases.Keys.Where(name => !states.ContainsKey(name) || drops.GetValueOrDefault(name) > before.Mark)
                .ToImmutableDictionary(name => name, name => drops.GetValueOrDefault(name, Math.BitDecrement(now)))
                .SetItems(before.Dropped.Where(drop => drop.Value > before.Mark)),
        };
        return (head, changes, reached);
    }

    private async Task TidyAsync(CancellationToken cancellation)
    {
        if (_upkeep is { IsCompleted: true } ended)
        {
            _upkeepFailure = ended.Exception?.GetBaseException() is { } failure ? $"old objects cannot be removed: {failure.Message}" : null;
            if (ended.IsCompletedSuccessfully && await ended.ConfigureAwait(false) is var outcome)
            {
                if (outcome.Missing is { } name) _upkeepFailure = $"the object {name} has gone, so this node has begun anew. Earlier moments may be lost";
                _head = outcome.Missing is null ? _head! with { Known = _head.Known.Except(outcome.Removed) }
                    : await _files.BeginAsync(_head, cancellation).ConfigureAwait(false);
            }

            (_upkeep, _tidiedAt) = (null, _parts.Now);
        }

        if (_upkeep is not null || _parts.Now - _tidiedAt < UpkeepEveryMs) return;
        _blobs.RemoveAll(bundle => ObjectNames.ChainOf(bundle.Name) != _head!.Chain || ChainRetention.IsSpare(_head, bundle.Name));
        _upkeep = new ChainUpkeep(Bucket, _head!, [.. _blobs], _parts.Retention).RunAsync(cancellation);
    }
}
