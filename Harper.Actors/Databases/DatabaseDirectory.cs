using System.Collections.Immutable;
using Akka.Actor;
using Harper.Core.Identity;
using Harper.Core.Operations;
using Harper.Core.Storage;

namespace Harper.Actors.Databases;

/// <summary>All open databases. DatabasesActor puts them in and takes them out; all others read it, from any thread.</summary>
public sealed class DatabaseDirectory : IDatabaseDirectory
{
    private ImmutableDictionary<DatabaseName, IDatabaseHandle> _open = ImmutableDictionary<DatabaseName, IDatabaseHandle>.Empty;
    private ImmutableDictionary<DatabaseName, string> _closed = ImmutableDictionary<DatabaseName, string>.Empty;
    private ImmutableArray<(DatabaseName Name, double Time)> _dropped = [];
    private Listed? _listed;
    private IActorRef? _owner;

    private readonly System.Collections.Concurrent.ConcurrentDictionary<string, DiskRoom> _rooms = new();

    public event Action<DatabaseName, IDatabaseHandle?>? Changed;

    public event Action? WritesAgain;

    internal Commit.WriteFence Fence { get; } = new();

    internal ReplicaGrace Grace { get; } = new();

    internal DatabaseDiscovery Discovery { get; } = new();

    ReplicatedDrops? IDatabaseDirectory.ReplicatedDrops => Drops;

    internal ReplicatedDrops Drops { get; } = new();

    public IReadOnlyCollection<IDatabaseHandle> All
    {
        get
        {
            // Many requests ask for the list, and it seldom changes.
            var (open, listed) = (Volatile.Read(ref _open), _listed);
            return (ReferenceEquals(listed?.Open, open) ? listed : _listed = new Listed(open, [.. open.Values])).All;
        }
    }

    public IDatabaseHandle? Find(DatabaseName name) => Volatile.Read(ref _open).GetValueOrDefault(name);

    // Always ask the owner. It handles requests in order, so it does not return a database that is being dropped.
    public Task<(IDatabaseHandle Database, bool Created)> CreateAsync(DatabaseName name)
    {
        var done = new TaskCompletionSource<(IDatabaseHandle, bool)>(TaskCreationOptions.RunContinuationsAsynchronously);
        Owner().Tell(new DatabaseProtocol.Create(name, done));
        return done.Task;
    }

    public Task<bool> DropAsync(DatabaseName name)
    {
        var done = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
        if (Find(name) is { } database && Math.Max(database.Now, database.Engine.Positions.Head) is var time)
            ImmutableInterlocked.Update(ref _dropped, before => [.. before.Where(one => one.Name != name).TakeLast(31), (name, time)]);
        Owner().Tell(new DatabaseProtocol.Drop(name, done));
        return done.Task;
    }

    ImmutableArray<(DatabaseName Name, double Time)> IDatabaseDirectory.Dropped => _dropped;

    public Task<string?> SetAsideAsync(DatabaseName name, bool replicates)
    {
        var done = new TaskCompletionSource<string?>(TaskCreationOptions.RunContinuationsAsynchronously);
        Owner().Tell(new DatabaseProtocol.SetAside(name, replicates, done));
        return done.Task;
    }

    public IReadOnlyList<string> Aside => FindAside?.Invoke() ?? [];

    /// <summary>Looks on the disk for folders that were set aside.</summary>
    internal Func<IReadOnlyList<string>>? FindAside { get; set; }

    public string? WhyClosed(DatabaseName name) => Volatile.Read(ref _closed).GetValueOrDefault(name);

    /// <summary>Databases that exist here and are not open.</summary>
    public IEnumerable<DatabaseName> Closed => Volatile.Read(ref _closed).Keys;

    /// <summary>Notes why a database that exists here is not open.</summary>
    internal void Close(DatabaseName name, string reason) => ImmutableInterlocked.AddOrUpdate(ref _closed, name, reason, (_, _) => reason);

    /// <summary>The room on the disk on which a database's folder lies.</summary>
    internal DiskRoom RoomOf(IStoreFactory stores, string folder) =>
        _rooms.GetOrAdd(Path.GetDirectoryName(Path.TrimEndingDirectorySeparator(folder))!, parent => new DiskRoom(stores, parent));

    internal IEnumerable<DiskRoom> Rooms => _rooms.Values;

    internal void RaiseWritesAgain() => WritesAgain?.Invoke();

    internal void Own(IActorRef? owner) => Volatile.Write(ref _owner, owner);

    internal void Add(IDatabaseHandle database)
    {
        ImmutableInterlocked.AddOrUpdate(ref _open, database.Name, database, (_, _) => database);
        ImmutableInterlocked.TryRemove(ref _closed, database.Name, out _);
        Changed?.Invoke(database.Name, database);
    }

    internal void Remove(DatabaseName name)
    {
        if (ImmutableInterlocked.TryRemove(ref _open, name, out _)) Changed?.Invoke(name, null);
    }

    private IActorRef Owner() => Volatile.Read(ref _owner) ?? throw new OperationError(503, "The node is starting or stopping. Try again in a moment.");

    private sealed record Listed(object Open, IReadOnlyCollection<IDatabaseHandle> All);
}
