namespace Harper.Core.Sql.Postgres;

/// <summary>Knows the statements that depend on so few rows that they need not ask for the last decision before they run (ADR 36).</summary>
internal static class NarrowStatements
{
    /// <summary>Whether a statement is an UPDATE or a DELETE that depends on nothing but the row under one key.</summary>
    public static bool IsByKey(PgStatement statement, PgTable table) =>
        statement is PgStatement.Change { From: null, Tables.Count: 1, Where: { } where } && NamesKey(where, table);

    /// <summary>The same for a SELECT that locks its row.</summary>
    public static bool LocksByKey(PgStatement statement, PgTable table) =>
        statement is PgStatement.Read { Tables.Count: 1, LocksRows: true, Query: PgQuery.Select { With: [], From: PgFrom.Table, Where: { } where } }
        && NamesKey(where, table);

    /// <summary>Whether a statement is an INSERT that reads only what its constraints need, apart from the sequences of its defaults.</summary>
    public static bool InsertsValues(PgStatement statement) =>
        statement is PgStatement.Insert { Rows: PgQuery.Values, Conflict: null, Tables.Count: 1, LocksRows: false, UsesSequences: false };

    private static bool NamesKey(PgTerm where, PgTable table)
    {
        return FixedValueOf(where, table.Definition.PrimaryKey) is not null || table.Definition.Declaration?.Indexes.Any(index =>
            PointLookupPlanner.IsKey(index) && index.Parts.All(part => FixedValueOf(where, part.Column!) is not null)) == true;
    }

    /// <summary>
    /// Whether a statement is an INSERT that depends on nothing but the keys, unique values and parents that it locks. One that draws from a sequence is none,
    /// since whoever has locked the table may be about to set that.
    /// </summary>
    public static bool OnlyInserts(PgStatement statement, PgTable table) =>
        InsertsValues(statement) && table.Definition.Declaration is { } declared && !declared.Columns.Any(column => column.MayDraw);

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
        var (key, type) = FixedValueOf(read.Where, column.Name) switch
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

    /// <summary>The value that a condition requires of a column, if any. This reads the syntax, since binding comes after catching up.</summary>
    private static PgTerm? FixedValueOf(PgTerm condition, string column)
    {
        if (condition is PgTerm.Operator { Sign: "=", Sides: [PgTerm.Named named, var value] } && named is not { Variable: not null, Path.Length: > 1 })
            return named.Path[^1].Value == column && IsFixed(value) ? value : null;
        foreach (var side in condition is PgTerm.Operator { Sign: "and" } all ? all.Sides : [])
            if (FixedValueOf(side, column) is { } found) return found;
        return null;
    }

    private static bool IsFixed(PgTerm term) => term is PgTerm.Constant or PgTerm.Parameter || (term is PgTerm.Cast cast && IsFixed(cast.Value));
}
