namespace Harper.Migrate;

/// <summary>Reads the source's catalog. These queries lock no user table, so they cannot delay or deadlock with the application.</summary>
internal sealed class SourceCatalog(Session source, string[] excluded)
{
    /// <summary>Defines the user's <c>schemas</c>, and the <c>relations</c>, <c>tables</c> and <c>routines</c> in them that are migrated.</summary>
    private const string Scope = """
        WITH schemas AS (SELECT oid, nspname FROM pg_namespace WHERE nspname !~ '^pg_' AND nspname <> 'information_schema'),
        named AS (
            SELECT c.*, format('%I.%I', nspname, relname) AS name, nspname || '.' || relname = ANY ($1) AS excluded
            FROM pg_class c JOIN schemas s ON s.oid = relnamespace WHERE relkind NOT IN ('i', 'I')),
        relations AS (
            SELECT * FROM named c WHERE NOT excluded AND NOT EXISTS (
                SELECT FROM pg_depend WHERE classid = 'pg_class'::regclass AND objid = c.oid
                AND (deptype = 'e' OR (c.relkind = 'S' AND deptype = 'i' AND refobjid IN (SELECT oid FROM named WHERE excluded))))),
        tables AS (
            SELECT c.*, (indkey::int2[])[0:indnkeyatts - 1] AS key FROM relations c
            LEFT JOIN pg_index ON indrelid = c.oid AND indimmediate AND indisvalid AND CASE relreplident WHEN 'i' THEN indisreplident ELSE indisprimary END
            WHERE relkind = 'r'),
        routines AS (
            SELECT p.*, p.oid::regprocedure::text AS name FROM pg_proc p JOIN schemas s ON s.oid = pronamespace
            WHERE NOT EXISTS (SELECT FROM pg_depend WHERE classid = 'pg_proc'::regclass AND objid = p.oid AND deptype = 'e'))

        """;

    private const string Columns = """
        SELECT c.oid, c.name, attname, atttypid, format_type(atttypid, atttypmod), coalesce(element.typname, base.typname), base.typcategory = 'A',
            attgenerated <> '', attnum = ANY (key),
            (attidentity <> '' AND attnum <> ALL (key)) OR (SELECT count(*) FROM pg_index WHERE indrelid = c.oid AND indisunique) > 1
        FROM tables c JOIN pg_attribute ON attrelid = c.oid AND attnum > 0 AND NOT attisdropped
        JOIN pg_type t ON t.oid = atttypid
        JOIN pg_type base ON base.oid = coalesce(nullif(t.typbasetype, 0), t.oid)
        LEFT JOIN pg_type element ON element.oid = base.typelem AND base.typcategory = 'A'
        ORDER BY c.name, attnum
        """;

    // The OIDs of indexes are left out, because REINDEX CONCURRENTLY changes them.
    private const string Definitions = """
        SELECT name, left(encode(sha256(convert_to(string_agg(part, ',' ORDER BY part COLLATE "C"), 'UTF8')), 'hex'), 16) FROM (
            SELECT name, part FROM relations c, LATERAL (
                SELECT (c.oid, relkind, relpersistence, relreplident, relrowsecurity, relforcerowsecurity)::text
                UNION ALL SELECT (attnum, attname, atttypid, atttypmod, attnotnull, attidentity, attgenerated, attcollation)::text
                    FROM pg_attribute WHERE attrelid = c.oid AND attnum > 0 AND NOT attisdropped
                UNION ALL SELECT (adnum, adbin)::text FROM pg_attrdef WHERE adrelid = c.oid
                UNION ALL SELECT (oid, conname, condeferrable, condeferred, convalidated)::text FROM pg_constraint WHERE conrelid = c.oid
                UNION ALL SELECT (indkey, indisunique, indisreplident, indexprs IS NULL, indpred IS NULL)::text
                    FROM pg_index WHERE indrelid = c.oid AND indisvalid
                UNION ALL SELECT (tgname, tgfoid, tgtype, tgenabled, tgattr, tgargs, tgqual)::text FROM pg_trigger WHERE tgrelid = c.oid AND NOT tgisinternal
                UNION ALL SELECT p::text FROM pg_policy p WHERE polrelid = c.oid
                UNION ALL SELECT s::text FROM pg_sequence s WHERE seqrelid = c.oid
                UNION ALL SELECT inhparent::text FROM pg_inherits WHERE inhrelid = c.oid
                UNION ALL SELECT ev_action::text FROM pg_rewrite WHERE ev_class = c.oid) parts (part)
            UNION ALL SELECT name, (prosrc, prosqlbody, prorettype, provolatile, proisstrict, prosecdef, proconfig, proargdefaults)::text FROM routines
            UNION ALL SELECT t.oid::regtype::text, (typnotnull, typdefault, ARRAY(SELECT oid FROM pg_constraint WHERE contypid = t.oid ORDER BY 1),
                    ARRAY(SELECT enumlabel FROM pg_enum WHERE enumtypid = t.oid ORDER BY enumsortorder))::text
                FROM pg_type t JOIN schemas s ON s.oid = typnamespace WHERE typtype IN ('d', 'e')
            UNION ALL SELECT 'schema ' || nspname, '' FROM schemas
            UNION ALL SELECT 'extension ' || extname, '' FROM pg_extension
            UNION ALL SELECT 'large objects', '' WHERE EXISTS (SELECT FROM pg_largeobject_metadata)) objects
        GROUP BY name
        """;

    private const string ColumnVersions = """
        SELECT format('%s.%I', c.name, attname), relfilenode, a.xmin::text, atthasmissing
        FROM tables c JOIN pg_attribute a ON attrelid = c.oid AND attnum > 0 AND NOT attisdropped
        """;

    /// <summary>Runs a query that can use the names of <see cref="Scope"/>.</summary>
    public Task<List<string[]>> QueryAsync(string sql) => source.QueryAsync(Scope + sql, [excluded]);

    public async Task<List<string>> ColumnAsync(string sql) => (await QueryAsync(sql)).ConvertAll(row => row[0]);

    public Task<string> IdentityAsync() =>
        source.ValueAsync("SELECT system_identifier || '/' || oid FROM pg_control_system(), pg_database WHERE datname = current_database()");

    public async Task<List<Table>> TablesAsync() =>
    [
        .. from row in await QueryAsync(Columns)
           let column = new Column(row[2], uint.Parse(row[3]), row[4], row[5], IsArray: row[6] == "t", IsGenerated: row[7] == "t", IsKey: row[8] == "t")
           group (Column: column, HasOtherKeys: row[9] == "t") by (Id: uint.Parse(row[0]), Name: row[1]) into table
           select new Table(table.Key.Id, table.Key.Name, [.. table.Select(entry => entry.Column)], table.Any(entry => entry.HasOtherKeys)),
    ];

    public Task<List<string>> SequencesAsync() => ColumnAsync("SELECT name FROM relations WHERE relkind = 'S' ORDER BY name");

    public async Task<Fingerprint> FingerprintAsync() => new(
        (await QueryAsync(Definitions)).ToDictionary(row => row[0], row => row[1]),
        (await QueryAsync(ColumnVersions)).ToDictionary(row => row[0], row => new ColumnVersion(row[1], row[2], HasMissingValue: row[3] == "t")));

    /// <param name="compares">Whether the rows will be compared, which settles a rewrite that may have been harmless.</param>
    public async Task VerifyAsync(Fingerprint expected, bool compares = true)
    {
        var actual = await FingerprintAsync();
        if (expected.ChangedIn(actual) is [_, ..] changed) throw MigrationException.SchemaChanged(string.Join(", ", changed));
        var rewritten = expected.RewrittenIn(actual);
        if (rewritten.FindAll(name => !expected.Columns[name].HasMissingValue) is [_, ..] altered)
            throw MigrationException.SchemaChanged($"{string.Join(", ", altered)} (the column was altered, and its table rewritten)");
        if (!compares && rewritten.Count > 0)
            throw new MigrationException($"a rewrite at the source may have changed {string.Join(", ", rewritten)}. Run --cutover without --no-compare.");
    }
}
