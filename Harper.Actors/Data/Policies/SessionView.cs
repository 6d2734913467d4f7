using Harper.Actors.Databases;
using Harper.Actors.Residency;
using Harper.Core.Reading;

namespace Harper.Actors.Data;

internal static class SessionView
{
    /// <summary>The view through which a session reads a snapshot. That is the snapshot itself if all records lie here.</summary>
    public static IReadView Of(IReadView snapshot, IDatabaseHandle database, DataSession session, DataAccess access) => snapshot.Catalog.HasSpreadTables
        ? new SpreadView(snapshot, database, session.ReadsOnlyHere ? null : access.Spread, session.Lent) { Session = session.Seen, Expiries = session.Watch }
        : snapshot;
}
