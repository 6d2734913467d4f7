using Harper.Core.Schema;
using Harper.Core.Sql.Postgres;

namespace Harper.Actors.Postgres;

/// <summary>
/// Records which tables a transaction writes under <c>session_replication_role = replica</c>. The leader sees only the transaction's net
/// effect, so it skips all foreign keys of those tables. The session checks its other statements, under their locks.
/// </summary>
internal static class ReplicaRole
{
    private const string Setting = "session_replication_role = replica";

    /// <param name="isLoad">The write is a large load, whose foreign keys the session does not check.</param>
    public static PendingRows NoteWrite(PgSession session, PgSettings settings, PendingRows pending, PgTable table, DatabaseSchema schema, bool isLoad)
    {
        if (!(settings.IsReplica || isLoad) || table.Definition.Declaration is not { IsTemporary: false } declared) return pending;
        if (declared.ForeignKeys is [] && !schema.ReferencesTo(declared.Name).Any()) return pending;
        if (settings.IsReplica) RefuseUnsupported(session, table);
        pending = settings.IsReplica ? pending with { UncheckedTables = pending.UncheckedTables.Add(declared.Name) }
            : pending with { LoadedTables = pending.LoadedTables.Add(declared.Name) };
        return !pending.UncheckedTables.Overlaps(pending.LoadedTables) ? pending : throw PgError.NotServed(
            $"{Setting} for \"{table.Name}\" in a transaction that also has a large load of it without that setting", "commit between them");
    }

    private static void RefuseUnsupported(PgSession session, PgTable table)
    {
        // The user may have lost the role since the SET.
        if (!session.Caller.SuperUser) throw PgSettings.ReplicaRoleDenied();
        var cluster = session.Parts.Data.Writes.Agreed!;
        if (cluster.VotersWithoutReplicaRole is [var older, ..])
            throw PgError.NotServed($"{Setting} while the voter {older} runs an earlier release", "upgrade all voters");
        if (session.Parts.Data.Databases.Find(table.Database) is not { } database) return;
        if (cluster.MayLackTables(database) || database.Engine.Catalog.Tables.Keys.Any(name => database.Engine.Positions.HasOnlySomeRows(name)))
            throw PgError.NotServed($"{Setting} on a node that has only part of the database", "connect to a voter");
    }
}
