using Akka.Actor;
using Harper.Core.Identity;
using Harper.Core.Storage;

namespace Harper.Actors.Databases;

/// <summary>What DatabasesActor knows of one database, from the first request for it to its end.</summary>
internal sealed class DatabaseEntry(DatabaseName name)
{
    public DatabaseName Name { get; } = name;

    public IActorRef? Child { get; set; }

    public IDatabaseHandle? Handle { get; set; }

    public bool Closing { get; set; }

    /// <summary>The database takes the place of one that was set aside.</summary>
    public bool IsReplacement { get; set; }

    /// <summary>What went wrong when the database closed; null when nothing did.</summary>
    public string? Problem { get; set; }

    /// <summary>The damage in its files. The database is opened again to be mended.</summary>
    public StoreException? Damage { get; set; }

    /// <summary>How often mending was tried.</summary>
    public int Mended { get; set; }

    public TaskCompletionSource<bool>? Dropping { get; set; }

    /// <summary>Set while the database is being set aside: its files go to this folder, and an empty database takes its place.</summary>
    public (string Folder, bool Replicates, TaskCompletionSource<string?> Done)? SettingAside { get; set; }

    public List<TaskCompletionSource<(IDatabaseHandle Database, bool Created)>> Creating { get; } = [];

    public void Refuse(Exception reason)
    {
        foreach (var waiting in Creating) waiting.TrySetException(reason);
        Creating.Clear();
        Dropping?.TrySetException(reason);
        SettingAside?.Done.TrySetException(reason);
    }
}
