using System.Collections.Concurrent;
using Harper.Core.Permissions;
using Harper.Core.Schema;
using Harper.Core.Sql.Postgres;

namespace Harper.Actors.Postgres;

/// <summary>
/// The statements that were parsed and described while the schemas of all databases stayed the same. Most drivers have that done anew for each run of a
/// statement. A run still lowers it, and so checks the caller's rights. Safe for any thread.
/// </summary>
internal sealed class DescribedStatements(DatabaseCatalog[] catalogs)
{
    private const long MostBytes = 8 << 20, EntryBytes = 256;

    private readonly ConcurrentDictionary<string, (Premises Premises, PgPrepared Prepared)> _byText = new(StringComparer.Ordinal);
    private long _bytes;

    /// <summary>These statements; or none, if a schema has changed or there is no more room.</summary>
    public DescribedStatements Under(DatabaseCatalog[] present) =>
        Volatile.Read(ref _bytes) < MostBytes && present.SequenceEqual(catalogs, ReferenceEqualityComparer.Instance) ? this : new(present);

    public PgStatement? StatementOf(string text) => _byText.TryGetValue(text, out var known) ? known.Prepared.Statement : null;

    /// <summary>Null: the statement must be described.</summary>
    /// <param name="given">The types of the parameters, as far as the client names them.</param>
    public PgPrepared? Find(PgStatement statement, PgType[] given, PgSession session) =>
        _byText.TryGetValue(statement.Text, out var known) && Premises.Of(given, session)?.AreSameAs(known.Premises) == true ? Copy(known.Prepared) : null;

    /// <summary>A column without a declared type gets one from the records, so a statement on its table is not kept.</summary>
    public void Keep(PgPrepared prepared, PgType[] given, PgSession session, PgCatalog catalog)
    {
        if (prepared is not { Statement: PgStatement.Read or PgStatement.Insert or PgStatement.Change, Bytes: < MostBytes / 64 }) return;
        if (Premises.Of(given, session) is not { } premises || !ViewLowering.RelationsOf(prepared.Statement, catalog).TrueForAll(IsDeclared)) return;
        Interlocked.Add(ref _bytes, prepared.Bytes + EntryBytes);
        _byText[prepared.Statement.Text] = (premises, Copy(prepared));

        static bool IsDeclared((PgRelation? Relation, PgStatement) named) =>
            named.Relation is not PgTable table || (table.Definition.SchemaDefined && !table.Columns.Exists(column => column.IsUndeclared));
    }

    /// <summary>A run writes into the types.</summary>
    private static PgPrepared Copy(PgPrepared prepared) => prepared with { Types = [.. prepared.Types] };

    /// <summary>What a description depends on besides the text and the schemas.</summary>
    private sealed record Premises(PgType[] Given, RolePermission Sight, string Database, string[] Path)
    {
        /// <summary>Null: the transaction has definitions of its own.</summary>
        public static Premises? Of(PgType[] given, PgSession session) => session.Transaction is { Pending.Schema: null, Settings: var settings }
            ? new Premises(given, session.Caller.Sight, settings.Database, PathOf(settings)) : null;

        private static string[] PathOf(PgSettings settings) =>
            settings.Path.Contains(PgCatalog.UserSchema) ? [.. settings.Path, settings.User] : settings.Path;

        public bool AreSameAs(Premises other) => ReferenceEquals(Sight, other.Sight) && Database == other.Database && Path.SequenceEqual(other.Path)
            && Given.Select(type => type.Oid).SequenceEqual(other.Given.Select(type => type.Oid));
    }
}
