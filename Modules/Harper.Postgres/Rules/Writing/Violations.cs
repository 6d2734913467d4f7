using Harper.Core.Commit;
using Harper.Core.Operations;
using Harper.Core.Transactions;

namespace Harper.Core.Sql.Postgres;

/// <summary>The errors of a write that breaks a constraint, with PostgreSQL's words and fields. Their details show only what the caller may read.</summary>
internal static class Violations
{
    private const string NotUnique = "23505", NotNull = "23502";
    private const int LongestValue = 64;

    /// <summary>A null in a required column, before the rest of its row is known.</summary>
    public static OperationError Null(PgTable table, string column) => Null(table, column, detail: null);

    /// <param name="row">Gives the values of the row as they would be stored.</param>
    public static OperationError Null(PgTable table, string column, Func<PgColumn, object?> row, PgContext context)
    {
        var shown = table.Columns.FindAll(one => !one.IsGenerated && MayShow(table, one));
        var names = table.Permission.Attributes is null ? "" : $"({string.Join(", ", shown.Select(one => one.Name))}) = ";
        var values = shown.Select(one => Cut(TextOf(one, row(one), context)));
        return Null(table, column, shown is [] ? null : $"Failing row contains {names}({string.Join(", ", values)}).");
    }

    /// <summary>Another record has this value of the key or of a unique column.</summary>
    public static OperationError Taken(PgTable table, string column, object? value, PgContext context)
    {
        var constraint = ConstraintOf(table.Name, column == table.Definition.PrimaryKey ? null : column);
        var detail = table.Find(column) is { } known && MayShow(table, known)
            ? $"Key ({PgNames.Quoted(column)})=({TextOf(known, value, context)}) already exists." : null;
        return Duplicate(400, new Violation(table.Schema, table.Name) { Constraint = constraint, Detail = detail });
    }

    /// <summary>
    /// Names the constraint for which a commit was refused. The record in the way may be one that the caller cannot see, so no value is told. A taken key
    /// has no words of its own: it is named if only one table has got new records.
    /// </summary>
    public static OperationError OfCommit(OperationError refusal, string database, PendingRows pending)
    {
        var unique =
            from table in pending.Tables
            from column in table.Value.UniqueColumns
            where refusal.Message == UniqueValues.WordsOfTaken(table.Key.Value, column)
            select new Violation(database, table.Key.Value) { Constraint = ConstraintOf(table.Key.Value, column) };
        if (unique.FirstOrDefault() is { } violation) return Duplicate(refusal.Status, violation);
        var inserted = pending.Writes.Select(one => one.Write).Where(write => write is { Mode: WriteMode.Insert, KeyOrigin: KeyOrigin.Given });
        return inserted.Select(write => write.Table.Value).Distinct().ToList() is [var only]
            ? Duplicate(refusal.Status, new Violation(database, only) { Constraint = ConstraintOf(only, null) })
            : refusal;
    }

    /// <param name="column">Null: the primary key.</param>
    private static string ConstraintOf(string table, string? column) => column is null ? $"{table}_pkey" : $"{table}_{column}_key";

    private static OperationError Duplicate(int status, Violation violation) =>
        new(status, $"duplicate key value violates unique constraint \"{violation.Constraint}\"") { Sql = (NotUnique, null), Violation = violation };

    private static OperationError Null(PgTable table, string column, string? detail) =>
        new(400, $"null value in column \"{column}\" of relation \"{table.Name}\" violates not-null constraint")
        {
            Sql = (NotNull, null),
            Violation = new(table.Schema, table.Name) { Column = column, Detail = detail },
        };

    private static bool MayShow(PgTable table, PgColumn column) => table.IsReadable && table.MayRead(column) && !table.HidesRows;

    private static string Cut(string text) => PgTextFunctions.Part(text, 0, LongestValue) is var start && start.Length < text.Length ? start + "..." : text;

    private static string TextOf(PgColumn column, object? stored, PgContext context)
    {
        try
        {
            return stored is null ? "null" : PgText.Of(column.Read(stored), column.Type, context);
        }
        catch (OperationError)
        {
            // A value that does not fit its column must not hide the error at hand.
            return PgValue.Text(stored!);
        }
    }
}
