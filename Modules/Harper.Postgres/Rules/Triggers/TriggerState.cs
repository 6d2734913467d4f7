using Harper.Core.Schema;
using Harper.Core.Sql.Syntax;
using Harper.Core.Values;

namespace Harper.Core.Sql.Postgres;

/// <summary>What the statements within a trigger know of it.</summary>
/// <param name="Depth">The value of <c>pg_trigger_depth</c>.</param>
internal sealed record TriggerState(int Depth, TransitionTable[] Tables)
{
    public static readonly TriggerState None = new(0, []);

    /// <summary>Such a statement is bound for each execution.</summary>
    public bool IsNamedBy(PgStatement statement) => Tables is not [] && statement.Tables.Exists(path => Find(path) is not null);

    public TransitionTable? Find(PgName[] path)
    {
        foreach (var table in Tables)
            if (path is [var name] && table.Name == name.Value) return table;
        return null;
    }
}

/// <summary>The old or the new rows of a statement, under the name that REFERENCING gives them.</summary>
internal sealed record TransitionTable(string Name, WriteTarget Target, IEnumerable<EncodedRecord?> Rows, int Count)
{
    public Joined Lower(PgFrom.Table written, PgLowering statement)
    {
        var alias = statement.NewName();
        var columns = Target.Columns.Select((column, place) =>
            new ScopeColumn(column.Name, at => new Typed(new Column(at, [alias], Lowered.NameOf(place)), column.Type)));
        var rows = new Provided(_ => MadeRows.Of(Rows.Select(row => Target.FieldsOf(row)!), Count, Target.Columns.Length));
        return new Joined([Lowered.SourceOf(rows, alias)], PgNamespace.Of(written, Name, columns));
    }
}

/// <summary>A call of a constraint trigger that waits for the commit.</summary>
internal sealed record DeferredTrigger(TableOperation Operation, TriggerDeclaration Trigger, EncodedRecord? Old, EncodedRecord? New)
{
    public long Bytes => 200 + (Old?.Values.Length ?? 0) + (New?.Values.Length ?? 0);
}
