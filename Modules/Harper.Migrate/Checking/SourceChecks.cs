namespace Harper.Migrate;

/// <summary>The source's settings, privileges and objects that prevent a migration, or that work differently afterwards.</summary>
internal static class SourceChecks
{
    /// <summary>Each query returns the names of the affected objects, which replace <c>{0}</c>.</summary>
    private static readonly (Finding Finding, string Query)[] Checks =
    [
        (Finding.Error("wal_level", "it is {0}", "Run ALTER SYSTEM SET wal_level = logical, and restart PostgreSQL."),
            "SELECT setting FROM pg_settings WHERE name = 'wal_level' AND setting <> 'logical'"),
        (Finding.Error("the source", "it is a standby", "Connect to the primary."),
            "SELECT '' WHERE pg_is_in_recovery()"),
        (Finding.Error("max_replication_slots", "fewer than two slots are free", "Raise it and restart PostgreSQL, or drop unused slots."),
            "SELECT '' FROM pg_replication_slots HAVING count(*) + 2 > current_setting('max_replication_slots')::int"),
        (Finding.Error("database {0}", "it has no tables to migrate", "Check the database name in --from."),
            "SELECT current_database() WHERE NOT EXISTS (SELECT FROM tables)"),
        (Finding.Error("database {0}", "the user may not create a publication", "Run GRANT CREATE ON DATABASE {0} for the user."),
            "SELECT quote_ident(current_database()) WHERE NOT has_database_privilege(current_database(), 'CREATE')"),
        (Finding.Error("table {0}", "only its owner may publish it", "Connect as a superuser, or as a member of the owning role."),
            "SELECT name FROM tables WHERE NOT pg_has_role(relowner, 'USAGE')"),
        (Finding.Error("{0}", "the user may not read it", "Grant SELECT on it, and USAGE on its schema."),
            """
            SELECT name FROM relations WHERE relkind IN ('r', 'S') AND NOT (has_table_privilege(oid, 'SELECT') AND has_schema_privilege(relnamespace, 'USAGE'))
            """),
        (Finding.Error("table {0}", "row-level security hides rows from the user", "Connect as a user with BYPASSRLS."),
            "SELECT name FROM tables WHERE row_security_active(oid)"),
        (Finding.Error("table {0}", "it has no replica identity, so publishing it would make its updates and deletes fail",
                "Add a primary key, or run ALTER TABLE {0} REPLICA IDENTITY FULL."),
            "SELECT name FROM tables WHERE relreplident = 'n' OR (relreplident <> 'f' AND key IS NULL)"),
        (Finding.Error("table {0}", "its replica identity includes a generated column", "Set REPLICA IDENTITY USING INDEX to a unique index on other columns."),
            """
            SELECT DISTINCT name FROM tables c JOIN pg_attribute ON attrelid = c.oid AND attgenerated <> '' AND NOT attisdropped
            WHERE attnum = ANY (key) OR (relreplident = 'f' AND current_setting('server_version_num')::int >= 180000)
            """),
        (Finding.Error("table {0}", "it has no columns to copy", "Leave it out with --exclude."),
            "SELECT name FROM tables WHERE oid NOT IN (SELECT attrelid FROM pg_attribute WHERE attnum > 0 AND NOT attisdropped AND attgenerated = '')"),
        (Finding.Error("table {0}", "it is unlogged, so its changes cannot be read", "Run ALTER TABLE {0} SET LOGGED, or leave it out with --exclude."),
            "SELECT name FROM tables WHERE relpersistence = 'u'"),
        (Finding.Error("table {0}", "other tables inherit from it", "Detach them with ALTER TABLE ... NO INHERIT, or leave it out with --exclude."),
            "SELECT name FROM tables WHERE oid IN (SELECT inhparent FROM pg_inherits)"),
        (Finding.Error("trigger {0}", "it would fire again for replicated rows", "Make it an ordinary trigger with ALTER TABLE ... ENABLE TRIGGER."),
            "SELECT tgname || ' on ' || name FROM tables c JOIN pg_trigger ON tgrelid = c.oid WHERE tgenabled IN ('A', 'R')"),
        (Finding.Error("large objects", "they are not supported", "Move them to bytea columns, and remove them with lo_unlink."),
            "SELECT '' FROM pg_largeobject_metadata LIMIT 1"),
        (Finding.Warning("collation {0}", "the target sorts and compares text by code point", "Test the queries that sort text, or that compare it by range."),
            """
            SELECT locale FROM pg_database d, coalesce(to_jsonb(d) ->> 'datlocale', to_jsonb(d) ->> 'daticulocale', datcollate::text) locale
            WHERE datname = current_database() AND locale !~* '^(C|POSIX|C\.UTF-?8)$'
            """),
        (Finding.Warning("table {0}", "without a key, applying its updates and deletes may need table scans", "Add a primary key if they are frequent."),
            "SELECT name FROM tables WHERE relreplident = 'f' AND key IS NULL"),
        (Finding.Warning("table {0}", "it has a json column and no key, which rules out --reverse", "Add a primary key if you want a way back."),
            "SELECT name FROM tables WHERE key IS NULL AND oid IN (SELECT attrelid FROM pg_attribute WHERE atttypid IN ('json'::regtype, 'json[]'::regtype))"),
        (Finding.Warning("role {0}", "roles, ownership and privileges are not migrated", "Create its users and permissions with add_role and add_user."),
            """
            SELECT DISTINCT rolname FROM relations LEFT JOIN aclexplode(relacl) ON true JOIN pg_roles r ON r.oid IN (relowner, grantee) WHERE NOT rolsuper
            """),
        (Finding.Warning("setting {0}", "the defaults of databases and roles are not migrated", "Set it in the application's connections."),
            """
            SELECT DISTINCT split_part(unnest(setconfig), '=', 1) FROM pg_db_role_setting
            WHERE setdatabase IN (0, (SELECT oid FROM pg_database WHERE datname = current_database()))
            """),
        (Finding.Warning("view {0}", "it will run with the permissions of the user who queries it", "Give its users access to its tables."),
            "SELECT name FROM relations WHERE relkind = 'v' AND relacl IS NOT NULL"),
        (Finding.Warning("materialized view {0}", "its rows are not copied, but computed at the cutover", "Allow time for the refresh."),
            "SELECT name FROM relations WHERE relkind = 'm' AND relispopulated"),
        (Finding.Warning("function {0}", "it is SECURITY DEFINER, and will belong to the user in --to", "Review what it lets its callers do."),
            "SELECT name FROM routines WHERE prosecdef"),
        (Finding.Warning("PL/pgSQL", "the SQL in these functions is checked only when it runs: {0}", "Test them in a trial migration."),
            "SELECT string_agg(name, ', ' ORDER BY name) FROM routines JOIN pg_language l ON l.oid = prolang WHERE lanname = 'plpgsql' HAVING count(*) > 0"),
        (Finding.Warning("max_slot_wal_keep_size", "it is unlimited, so a stopped migration can fill the source's disk", "Set it, or watch the free space."),
            "SELECT '' WHERE current_setting('max_slot_wal_keep_size') = '-1'"),
    ];

    public static async IAsyncEnumerable<Finding> RunAsync(SourceCatalog catalog)
    {
        foreach (var (finding, query) in Checks)
        {
            foreach (var name in (await catalog.ColumnAsync(query)).Order(StringComparer.Ordinal))
            {
                yield return new Finding(finding.IsError, Fill(finding.Subject), Fill(finding.Problem), Fill(finding.Remedy));

                string Fill(string text) => text.Replace("{0}", name);
            }
        }
    }
}
