namespace Harper.Core.Sql.Postgres;

/// <summary>Knows the statements that depend on so few rows that they need not ask for the last decision before they run (ADR 36).</summary>
internal static class NarrowStatements
{
    /// <summary>Whether a statement is an UPDATE or a DELETE that depends on nothing but the row under one key.</summary>
    public static bool IsByKey(PgStatement statement, PgTable table) =>
        statement is PgStatement.Change { From: null, Tables.Count: 1, Where: { } where } && KeyIn(where, table) is not null;

    /// <summary>
    /// Whether a statement is an INSERT that depends on nothing but the keys, unique values and parents that it locks. One that draws from a sequence is none,
    /// since whoever has locked the table may be about to set that.
    /// </summary>
    public static bool OnlyInserts(PgStatement statement, PgTable table) =>
        statement is PgStatement.Insert { Rows: PgQuery.Values, Conflict: null, Tables.Count: 1, LocksRows: false, UsesSequences: false }
        && table.Definition.Declaration is { } declared && !declared.Columns.Any(column => column.MayDraw);

    /// <summary>Whether a statement is an INSERT with ON CONFLICT that depends on nothing but the rows that it conflicts with.</summary>
    public static bool OnlyUpserts(PgStatement statement, PgTable table) => table.Definition.Declaration is not null
        && statement is PgStatement.Insert { Rows: PgQuery.Values, Conflict: not null, Tables.Count: 1, LocksRows: false, UsesSequences: false };

    /// <summary>Whether a statement is a SELECT that depends on nothing but one row which its transaction has written.</summary>
    /// <param name="values">Gives those of the parameters.</param>
    public static bool ReadsOwnRow(PgStatement statement, PgTable table, PendingTable pending, PgType[] types, Func<object?[]> values)
    {
        if (pending.Rows.IsEmpty || table.Definition is not { Declaration: not null, Derived.Items.IsEmpty: true }) return false;
        if (statement is not PgStatement.Read { Tables.Count: 1, LocksRows: false, Query: PgQuery.Select { With: [], From: PgFrom.Table { Columns: [] } } read }
            || read.Where is null || table.Find(table.Definition.PrimaryKey) is not { } column)
            return false;
        var (key, type) = KeyIn(read.Where, table) switch
        {
            PgTerm.Constant constant => (constant.Value, constant.Type),
            PgTerm.Parameter { Number: var number } when number <= types.Length => (values()[number - 1], types[number - 1]),
            _ => (null, PgType.Unknown),
        };

        // Only these are compared as they are stored.
        var isPlain = column.Type.Form == PgForm.Whole ? type.Form == PgForm.Whole
            : (column.Type == PgType.Text || column.Type == PgType.Varchar || column.Type == PgType.Uuid) && key is string && type != PgType.Bpchar;
        return isPlain && key is not null && pending.Rows.ContainsKey(key);
    }

    /// <summary>The fixed value that a condition demands of the key; null: none.</summary>
    private static PgTerm? KeyIn(PgTerm condition, PgTable table) => condition switch
    {
        PgTerm.Operator { Sign: "and" } all => all.Sides.Select(side => KeyIn(side, table)).FirstOrDefault(key => key is not null),
        PgTerm.Operator { Sign: "=", Sides: [PgTerm.Named column, var value] } when column.Path[^1].Value == table.Definition.PrimaryKey && IsFixed(value) =>
            value,
        _ => null,
    };

    private static bool IsFixed(PgTerm term) => term is PgTerm.Constant or PgTerm.Parameter || (term is PgTerm.Cast cast && IsFixed(cast.Value));
}
