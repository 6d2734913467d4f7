using System.Collections.Immutable;
using Harper.Actors.Databases;
using Harper.Actors.Residency;
using Harper.Core.Callers;
using Harper.Core.Identity;
using Harper.Core.Routing;

namespace Harper.Actors.Routing;

/// <summary>
/// A node hears only after a moment of the versions of writes in which it has no share. A session that waits for such a version has its origin asked to tell
/// it at once. Safe for any thread.
/// </summary>
internal sealed class LateVersions(RoutedTable routed)
{
    public const byte Topic = 31;

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(1);

    /// <summary>The origins that are being asked. True: a later version is wanted too, so they are asked once more.</summary>
    private readonly Dictionary<NodeName, bool> _asked = [];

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
            if (SessionMark.KeyOf(database.Name, origin) == mark.Key) table.Versions.AskFor(origin);
    }

    /// <summary>Asks the origins of those versions that this node lacks.</summary>
    public void AskFor(ImmutableDictionary<NodeName, double> versions)
    {
        if (versions.IsEmpty) return;
        var through = routed.Table.Database.Engine.Positions.Through;
        foreach (var (origin, version) in versions)
            if (through.GetValueOrDefault(origin) < version) AskFor(origin);
    }

    public void AskFor(NodeName origin)
    {
        if (origin == routed.Self || !routed.IsPresent(origin)) return;
        lock (_asked)
        {
            if (_asked[origin] = _asked.ContainsKey(origin)) return;
        }

        _ = AskAsync(origin);
    }

    /// <summary>A failure needs no answer, because the version comes by itself too.</summary>
    private async Task AskAsync(NodeName origin)
    {
        for (var again = true; again;)
        {
            await ((Task)routed.AskAsync(origin, Topic, default, Patience, CancellationToken.None)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            lock (_asked)
            {
                if (_asked.Remove(origin, out again) && again) _asked[origin] = false;
            }
        }
    }
}
