using System.Collections.Immutable;
using Harper.Actors.Databases;
using Harper.Actors.Residency;
using Harper.Core.Callers;
using Harper.Core.Identity;
using Harper.Core.Routing;

namespace Harper.Actors.Routing;

/// <summary>
/// A node hears only after a moment of the versions of writes in which it has no share. A session that waits for such a version has its origin asked to tell
/// it at once. The <see cref="PlacementActor"/> of the table does the asking.
/// </summary>
internal static class LateVersions
{
    public const byte Topic = 31;

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(1);

    public static Task<ReadOnlyMemory<byte>> AnswerAsync(RoutedTable table, RoutedQuestion question)
    {
        table.Table.Database.HurryStreamsTo(question.Asker);
        return Task.FromResult(ReadOnlyMemory<byte>.Empty);
    }

    /// <summary>Asks the origin that a session token names, if the database has routed tables.</summary>
    public static void AskFor(SpreadTables tables, IDatabaseHandle database, SessionMark mark)
    {
        if (database.Engine.Catalog.Tables.Values.FirstOrDefault(table => table.IsRouted) is not { } any) return;
        var table = tables.Of(database, any).Routed;
        foreach (var origin in table.Members)
            if (SessionMark.KeyOf(database.Name, origin) == mark.Key) AskFor(table, origin);
    }

    /// <summary>Asks the origins of those versions that this node lacks.</summary>
    public static void AskFor(RoutedTable routed, ImmutableDictionary<NodeName, double> versions)
    {
        if (versions.IsEmpty) return;
        var through = routed.Table.Database.Engine.Positions.Through;
        foreach (var (origin, version) in versions)
            if (through.GetValueOrDefault(origin) < version) AskFor(routed, origin);
    }

    public static void AskFor(RoutedTable routed, NodeName origin)
    {
        if (origin != routed.Self && routed.IsPresent(origin))
            routed.Table.Tables?.Actors.Of(routed.Table)?.Tell(new PlacementActor.VersionWanted(routed, origin), Akka.Actor.ActorRefs.NoSender);
    }

    /// <summary>A failure needs no answer, because the version comes by itself too.</summary>
    public static Task AskAsync(RoutedTable routed, NodeName origin, CancellationToken stopping) => routed.AskAsync(origin, Topic, default, Patience, stopping);
}
