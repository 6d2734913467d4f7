using Akka.Actor;
using Akka.Event;
using Harper.Actors.Describe;
using Harper.Actors.Node;
using Harper.Actors.Supervision;
using Harper.Actors.TransactionLog;
using Harper.Core.Identity;
using Harper.Core.Mending;
using Harper.Core.Operations;

namespace Harper.Actors.Databases;

/// <summary>
/// Owns the databases of the node: opens those that the storage folder holds, makes and drops databases, for each name one after the other, and closes all of
/// them at the end. Child of NodeActor. When a database fails, this actor fails too, and the node stops.
/// <code>opening ──all open──► open ──CloseAll──► closing ──all closed──► (stop)</code>
/// </summary>
internal sealed class DatabasesActor : DescribedActor, IWithTimers
{
    private static readonly TimeSpan RoomInterval = TimeSpan.FromMilliseconds(500), MendInterval = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan VerifyPause = TimeSpan.FromSeconds(20);

    private readonly NodeServices _services;
    private readonly TailBudget _tails;
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly Dictionary<DatabaseName, DatabaseEntry> _databases = [];
    private readonly CancellationTokenSource _stopping = new();
    private string _state = "opening";
    private int _opened;

    public DatabasesActor(NodeServices services)
    {
        _services = services;
        _tails = new TailBudget(services.Settings.Log.TailBytes);
        Receive<DatabaseProtocol.Create>(OnCreate);
        Receive<DatabaseProtocol.Drop>(OnDrop);
        Receive<DatabaseProtocol.SetAside>(OnSetAside);
        Receive<DatabaseProtocol.Opened>(OnOpened);
        Receive<DatabaseProtocol.OpenFailed>(OnOpenFailed);
        Receive<DatabaseProtocol.Damaged>(OnDamaged);
        Receive<RoomDue>(_ => OnRoomDue());
        Receive<VerifyDue>(_ => OnVerifyDue());
        Receive<Verified>(_ => ScheduleVerification());
        Receive<MendDue>(due =>
        {
            // The opening of the system database, or a request, may have started the repair before this timer.
            if (_state != "closing" && _databases.TryGetValue(due.Name, out var entry) && entry.Child is null) Mend(entry);
        });
        Receive<DatabaseProtocol.Closed>(message => Entry(message.Name).Problem = message.Problem);
        Receive<DatabaseProtocol.CloseAll>(OnCloseAll);
        Receive<Terminated>(message => OnEnded(message.ActorRef));
    }

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(NodeServices services) => ActorProps.Of(() => new DatabasesActor(services)).WithDeploy(Deploy.Local);

    protected override void PreStart()
    {
        _services.Databases.Own(Self);
        _services.Databases.FindAside = FindAside;
        _services.Databases.Drops.Start(_services.Clock.NowMs);
        Timers.StartPeriodicTimer(nameof(RoomDue), RoomDue.Instance, RoomInterval);
        ScheduleVerification();
        foreach (var parent in _services.Folders.Parents)
        {
            StoreMending.Finish(_services.Stores, parent);
            foreach (var left in _services.Stores.FindFolders(parent).Where(name => name.Contains(SavedDatabase.Mark, StringComparison.Ordinal))) _services.Stores.Remove(Path.Combine(parent, left));
        }

        foreach (var name in _services.Folders.FindDatabases(_services.Stores).Append(DatabaseName.System).Distinct().ToList()) Start(name);
    }

    protected override void PostStop()
    {
        _stopping.Cancel();
        _services.Databases.Own(null);
        foreach (var (name, entry) in _databases)
        {
            _services.Databases.Remove(name);
            entry.Refuse(new OperationError(503, "The node is stopping."));
        }
    }

    protected override SupervisorStrategy SupervisorStrategy() => SupervisionPolicies.Databases();

    protected override string DescribeState() => _state;

    protected override IEnumerable<KeyValuePair<string, object?>> DescribeFigures() =>
        [Figure("databases", _databases.Count), Figure("open", _opened), Figure("root", _services.Folders.Root)];

    private DatabaseEntry Entry(DatabaseName name) => _databases.TryGetValue(name, out var entry) ? entry : _databases[name] = new DatabaseEntry(name);

    /// <param name="left">The old files of this database, if it was set aside.</param>
    private void Start(DatabaseName name, DatabaseLegacy? left = null)
    {
        var entry = Entry(name);
        entry.Child = Context.ActorOf(DatabaseActor.Props(name, _services, _tails, left, entry.Damage), NodePaths.Escape(name.Value));
        Context.Watch(entry.Child);
    }

    private void OnCreate(DatabaseProtocol.Create message)
    {
        if (_state == "closing")
        {
            message.Done.TrySetException(new OperationError(503, "The node is stopping."));
            return;
        }
        if (!_services.Folders.Paths.ContainsKey(message.Name) && DatabaseFolders.Encode(message.Name) is { Length: > DatabaseFolders.MaxFolderBytes or 0 })
        {
            message.Done.TrySetException(OperationError.Bad("The database's name is too long for a folder: give the database a path (databases.*.path) or a shorter name."));
            return;
        }
        var entry = Entry(message.Name);
        if (entry.Handle is { } open && !entry.Closing)
        {
            message.Done.TrySetResult((open, false));
            return;
        }
        // The database is being opened or dropped. The request is answered when it is open.
        entry.Creating.Add(message.Done);
        if (entry.Child is null) Start(message.Name);
    }

    private void OnDrop(DatabaseProtocol.Drop message)
    {
        if (!_databases.TryGetValue(message.Name, out var entry) || entry.Handle is null || entry.Closing)
        {
            message.Done.TrySetResult(false);
            return;
        }
        entry.Closing = true;
        entry.Dropping = message.Done;
        _services.Databases.Remove(message.Name);
        entry.Child!.Tell(new DatabaseProtocol.Close(Remove: true, _services.Settings.Life.ViewTimeout));
    }

    private void OnSetAside(DatabaseProtocol.SetAside message)
    {
        if (!_databases.TryGetValue(message.Name, out var entry) || entry.Handle is null || entry.Closing)
        {
            message.Done.TrySetResult(null);
            return;
        }
        var aside = _services.Folders.AsideOf(message.Name, _services.Clock.NowMs);
        entry.Closing = true;
        entry.SettingAside = (aside, message.Replicates, message.Done);
        _services.Databases.Remove(message.Name);
        entry.Child!.Tell(new DatabaseProtocol.Close(Remove: false, _services.Settings.Life.ViewTimeout, aside));
    }

    /// <summary>Opens an empty database in place of one whose files were renamed. If they could not be renamed, it opens the same files again.</summary>
    private void Replace(DatabaseEntry before, string folder, bool replicates, TaskCompletionSource<string?> done)
    {
        var opened = new TaskCompletionSource<(IDatabaseHandle Database, bool Created)>(TaskCreationOptions.RunContinuationsAsynchronously);
        var entry = Entry(before.Name);
        entry.IsReplacement = true;
        entry.Creating.Add(opened);
        entry.Creating.AddRange(before.Creating);
        Start(before.Name, before.Problem is null ? new DatabaseLegacy(folder, replicates) : null);
        opened.Task.ContinueWith(
            ended =>
            {
                if (ended.IsFaulted) done.TrySetException(ended.Exception!.GetBaseException());
                else if (before.Problem is { } problem) done.TrySetException(new OperationError(500, $"Database '{before.Name}' could not be set aside: {problem}"));
                else done.TrySetResult(folder);
            }, CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);
    }

    private IReadOnlyList<string> FindAside()
    {
        return [.. _services.Folders.Parents.SelectMany(root => _services.Stores.FindFolders(root).Where(DatabaseFolders.IsAside).Select(name => Path.Combine(root, name)))];
    }

    private void OnOpened(DatabaseProtocol.Opened message)
    {
        var entry = Entry(message.Name);
        entry.Handle = message.Database;
        _opened++;
        _services.Databases.Add(message.Database);
        entry.Damage = null;
        if (message.Name.IsSystem)
            foreach (var damaged in _databases.Values.Where(database => database is { Damage: not null, Child: null }).ToList()) Mend(damaged);
        for (var i = 0; i < entry.Creating.Count; i++) entry.Creating[i].TrySetResult((message.Database, i == 0));
        entry.Creating.Clear();
        TellWhenOpen();
    }

    private void TellWhenOpen()
    {
        if (_state != "opening" || _databases.Values.Any(database => database.Handle is null && !IsBeingMended(database))) return;
        _state = "open";
        Context.Parent.Tell(new DatabaseProtocol.AllOpen(_databases.Count));
    }

    /// <summary>Damage was found, at opening or later. If other nodes have the database it is mended, else it stays open for what can still be read.</summary>
    private void OnDamaged(DatabaseProtocol.Damaged message)
    {
        if (!_databases.TryGetValue(message.Name, out var entry) || entry.Closing) return;
        if (entry.Handle is null)
        {
            entry.Damage = message.Reason;
            return;
        }

        _log.Error("Database [{0}]: {1}", message.Name, message.Reason.Message);
        if (entry.Handle is DatabaseHandle handle) handle.IsCorrupt = true;
        if (_state != "open" || message.Name.IsSystem || _services.Databases.Find(DatabaseName.System) is not { } system || !_services.HasPeers(message.Name, system.Engine)) return;
        (entry.Damage, entry.Handle, entry.Mended) = (message.Reason, null, 0);
        _opened--;
        _services.Databases.Close(message.Name, "its files were damaged and are being mended");
        _services.Databases.Remove(message.Name);
        entry.Child!.Tell(new DatabaseProtocol.Close(Remove: false, _services.Settings.Life.ViewTimeout));
    }

    private void ScheduleVerification()
    {
        if (_services.Settings.VerifyBytesPerSecond > 0) Timers.StartSingleTimer(nameof(VerifyDue), new VerifyDue(), VerifyPause);
    }

    private void OnVerifyDue() => FileVerification.RunAllAsync(_services.Databases, _services.Settings.VerifyBytesPerSecond, _stopping.Token)
        .PipeTo(Self, success: () => new Verified(), failure: _ => new Verified());

    private void OnRoomDue()
    {
        foreach (var room in _services.Databases.Rooms)
        {
            if (!room.Look()) continue;
            if (room.Refusal is { } refusal) _log.Error("Databases take no writes: {0}", refusal);
            else
            {
                _log.Warning("Databases take writes again: the disk has room");
                _services.Databases.RaiseWritesAgain();
            }
        }
    }

    /// <summary>Whether the database is being mended. The node starts without it, because mending takes as long as reading all of its data.</summary>
    private static bool IsBeingMended(DatabaseEntry database) => database is { Damage: not null, Child: not null, Name.IsSystem: false };

    /// <summary>Mends a database if other nodes have it too. Only <c>system</c> knows that, so this waits until <c>system</c> is open.</summary>
    private void Mend(DatabaseEntry entry)
    {
        entry.Child = null;
        if (!entry.Name.IsSystem)
        {
            if (_services.Databases.Find(DatabaseName.System) is not { } system) return;
            if (!_services.HasPeers(entry.Name, system.Engine))
            {
                OnOpenFailed(new DatabaseProtocol.OpenFailed(entry.Name, DamagedDatabase.Refusal(entry.Name, entry.Damage!.Message)));
                return;
            }

            _services.Databases.Close(entry.Name, "its files were damaged and are being mended");
        }

        Start(entry.Name);
        TellWhenOpen();
    }

    private void OnOpenFailed(DatabaseProtocol.OpenFailed message)
    {
        var entry = Entry(message.Name);

        // A closed database fails listings and probes until it opens, which one that was never created may never do.
        var isNew = _state == "open" && entry is { Creating.Count: > 0, Damage: null, IsReplacement: false };
        if (!isNew) _services.Databases.Close(message.Name, message.Reason);
        entry.Refuse(new OperationError(500, $"Database '{message.Name}' cannot be opened: {message.Reason}"));
        if (_state == "opening") Context.Parent.Tell(new DatabaseProtocol.CannotOpen(message.Name, message.Reason));
    }

    private void OnCloseAll(DatabaseProtocol.CloseAll message)
    {
        _state = "closing";
        foreach (var waiting in _databases.Values.Where(database => database.Child is null).ToList()) _databases.Remove(waiting.Name);
        foreach (var (name, entry) in _databases)
        {
            _services.Databases.Remove(name);
            if (entry.Closing || entry.Child is null) continue;
            entry.Closing = true;
            entry.Child.Tell(new DatabaseProtocol.Close(Remove: false, message.ViewDeadline));
        }
        StopWhenEmpty();
    }

    private void OnEnded(IActorRef child)
    {
        var entry = _databases.Values.First(database => child.Equals(database.Child));
        if (entry is { Damage: not null, Handle: null } && _state != "closing" && (entry.Mended == 0 || _state == "open"))
        {
            entry.Child = null;
            Timers.StartSingleTimer(entry.Name, new MendDue(entry.Name), entry.Mended++ == 0 ? TimeSpan.Zero : MendInterval);
            return;
        }

        _databases.Remove(entry.Name);
        if (entry.Handle is not null) _opened--;
        if (entry.Problem is { } problem) entry.Dropping?.TrySetException(new OperationError(500, $"Database '{entry.Name}' was closed, but {problem}"));
        else entry.Dropping?.TrySetResult(true);
        if (entry.SettingAside is { } aside && _state != "closing") Replace(entry, aside.Folder, aside.Replicates, aside.Done);
        else if (entry.Creating.Count > 0 && _state != "closing")
        {
            _log.Info("Database [{0}] is made anew", entry.Name);
            Entry(entry.Name).Creating.AddRange(entry.Creating);
            Start(entry.Name);
        }
        StopWhenEmpty();
    }

    private sealed record VerifyDue : INotInfluenceReceiveTimeout;

    private sealed record Verified : IDeadLetterSuppression;

    private sealed record MendDue(DatabaseName Name) : INotInfluenceReceiveTimeout;

    private sealed record RoomDue : INotInfluenceReceiveTimeout
    {
        public static readonly RoomDue Instance = new();
    }

    private void StopWhenEmpty()
    {
        if (_state == "closing" && _databases.Count == 0) Context.Stop(Self);
    }
}
