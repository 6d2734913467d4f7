using System.Collections.Immutable;
using Akka.Actor;
using Akka.Event;
using Harper.Actors.Databases;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Membership;
using Harper.Core.Positions;
using Harper.Core.Schema;
using Harper.Core.Sessions;

namespace Harper.Actors.Peers;

/// <summary>Makes the databases and tables that a peer announces on its connection for <c>system</c>, as far as they may flow from that peer.</summary>
/// <param name="connection">The actor that owns this object. It is told <see cref="Made"/>, and hands that to <see cref="OnMade"/>.</param>
internal sealed class AnnouncedDatabases(ConnectionServices services, NodeName peer, IActorRef connection, IActorRef peerActor, ILoggingAdapter log)
{
    private readonly WithheldAnnouncements _withheld = new();

    /// <summary>Databases that are being made. They count before they exist, so that a burst of announcements cannot pass the limit.</summary>
    private readonly HashSet<DatabaseName> _making = [];
    private bool _toldTooMany, _toldNotKept;

    /// <param name="Error">Null: the database and its tables are there.</param>
    public sealed record Made(DatabaseName Database, Exception? Error);

    /// <summary>The peer says which databases have rows. Harper nodes and releases before 0.5.0 do not.</summary>
    public bool ReportsRows { get; set; }

    /// <summary>Asks the owner to call <see cref="EnsureWithheld"/> after a delay.</summary>
    public Action<DatabaseName, TimeSpan>? RetryAfter { get; init; }

    public void Ensure(ReceivingEffect.EnsureElsewhere announced)
    {
        var (name, tables) = (announced.Database, announced.Tables);
        if (!services.Replicated().Includes(name)) return;
        peerActor.Tell(tables.IsDefaultOrEmpty ? new ConnectionProtocol.Withdrawn(name) : new ConnectionProtocol.Announced(name), connection);
        var existing = services.Databases.Find(name);
        if (!tables.IsEmpty && announced.DropsDoneUpTo is { } done && services.Databases.ReplicatedDrops?.DelayFor(name, done) is { } delay)
        {
            Withhold(announced);
            RetryAfter?.Invoke(name, delay);
            return;
        }

        var catalog = existing?.Engine.Catalog;
        if (catalog is null && !tables.IsEmpty && IsOneTooMany(name)) return;

        var filter = services.Receives(peer, catalog is null ? new LocalDatabase(name, []) : LocalDatabase.Of(catalog));
        Withhold(announced with { Tables = tables.RemoveAll(table => filter.Allows(table.Table)) });
        var edits = SchemaAnnouncement.Edits(catalog, name, tables.Where(table => filter.Allows(table.Table)));
        var gap = tables.Any(table => filter.Allows(table.Table)) ? GapShownBy(announced) : null;
        if (edits.IsEmpty && gap is null) return;
        _making.Add(name);
        var making = MakeAsync(name, existing, edits, gap);
        if (services.Databases is DatabaseDirectory directory) making = directory.Discovery.IncludeAsync(making);
        making.PipeTo(connection, success: () => new Made(name, null), failure: error => new Made(name, error.GetBaseException()));
    }

    /// <summary>Looks again at the tables that might not flow when they were announced.</summary>
    public void EnsureWithheld()
    {
        foreach (var announced in _withheld.Take()) Ensure(announced);
    }

    public void OnMade(Made made)
    {
        _making.Remove(made.Database);
        if (made.Error is { } error) log.Warning(error, "Could not make {Database} as {Peer} announces it", made.Database, peer);
    }

    private void Withhold(ReceivingEffect.EnsureElsewhere announced)
    {
        if (_withheld.Keep(announced) || _toldNotKept) return;
        _toldNotKept = true;
        log.Warning(
            "{Peer} announces more tables that may not be taken than are remembered; should some of {Database} be wanted later, restart this node then",
            peer, announced.Database);
    }

    private PositionUpdate? GapShownBy(ReceivingEffect.EnsureElsewhere announced)
    {
        var positions = services.Databases.Find(announced.Database)?.Engine.Positions;
        if (positions is { HasHistory: true } or { Through.IsEmpty: false } or { Missing.Cause: > MissingCause.Behind }) return null;
        if (announced.HasRows) return new PositionUpdate.RowsElsewhere();

        // A database that the peer announces after the join has just been created.
        return !ReportsRows && services.Databases.IsNewToCluster(services.Self) ? new PositionUpdate.BacklogFound() : null;
    }

    private bool IsOneTooMany(DatabaseName name)
    {
        var most = services.Settings.AnnouncedDatabases;
        // A database that opens at this moment is in one list or in both, and counts once.
        if (_making.Contains(name) || services.Databases.All.Select(database => database.Name).Union(_making).Count() < most) return false;
        if (!_toldTooMany) log.Error("{Peer} announces more databases than the {Most} that are made on announcement; make {Database} here with create_database if it is wanted", peer, most, name);
        _toldTooMany = true;
        return true;
    }

    private async Task MakeAsync(DatabaseName name, IDatabaseHandle? existing, ImmutableArray<SchemaEdit> edits, PositionUpdate? gap)
    {
        // A database that is being dropped at this moment must not be created again.
        var database = existing ?? (await services.Databases.CreateAsync(name).ConfigureAwait(false)).Database;

        // No client may find the tables before the replica knows that they are incomplete.
        if (gap is not null) await database.CommitAsync(new CommitRequest.Positions([gap])).ConfigureAwait(false);
        if (!edits.IsEmpty) await database.CommitAsync(new CommitRequest.Schema(edits)).ConfigureAwait(false);
    }
}
