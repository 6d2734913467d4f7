using Harper.Core.Operations;

namespace Harper.Core.Sql.Postgres;

/// <summary>What one call of a PL/pgSQL routine needs from outside.</summary>
internal interface IPlHost
{
    /// <summary>A new object whenever the settings, the schema or the transaction have changed.</summary>
    PgContext Context { get; }

    /// <summary>Null for a self-contained function.</summary>
    IPlSession? Session { get; }

    /// <summary>Called before each statement and iteration. It observes cancellation and deadlines, and may yield the thread.</summary>
    ValueTask PauseIfDueAsync();

    /// <summary>Accounts for the memory of variables and buffered rows. A negative number gives it back.</summary>
    void Hold(long bytes);

    /// <param name="take">Gets each row, and returns false to stop.</param>
    ValueTask<PlResult> RunAsync(PlSql sql, PgType[] types, object?[] values, Func<PlValue, bool> take);
}

/// <summary>The parts of PL/pgSQL that need a session.</summary>
internal interface IPlSession
{
    /// <summary>The lines of CONTEXT for the calling routines, innermost first.</summary>
    IEnumerable<string> Callers { get; }

    /// <summary>Runs dynamic SQL. Only the last statement of the text gives rows.</summary>
    ValueTask<PlResult> RunAsync(string text, PgType[] types, object?[] values, Func<PlValue, bool> take);

    ValueTask NoticeAsync(string level, string state, string message, SqlDiagnostics fields);

    ValueTask BeginSubtransactionAsync();

    ValueTask EndSubtransactionAsync(bool isUndone);

    ValueTask EndTransactionAsync(bool commits, bool chains);

    IRowSpill OpenSpill(int width);

    /// <param name="name">Null chooses one.</param>
    /// <param name="isPinned">A loop reads it, so it outlives the transaction.</param>
    ValueTask<string> OpenCursorAsync(string? name, PgType rowType, object?[][] rows, bool isForwardOnly, bool isPinned);

    /// <returns>The row at the new position, whose value is null if there is none, and how many rows were passed.</returns>
    ValueTask<(PlValue Row, long Count)> FetchAsync(string name, FetchDirection direction, long count);

    ValueTask CloseCursorAsync(string name, bool isPinned);
}

/// <summary>Rows in a temporary file.</summary>
internal interface IRowSpill : IDisposable
{
    void Add(object?[] row);

    IEnumerable<object?[]> ReadAll();
}

internal readonly record struct PlValue(object? Value, PgType Type)
{
    /// <summary>A constant without a type becomes text once it is stored or passed on.</summary>
    public PlValue Resolved => Type == PgType.Unknown ? new(Value, PgType.Text) : this;

    public PlValue Field(int index) =>
        index < Type.Fields.Length ? new(((object?[]?)Value)?[index], Type.Fields[index].Type) : new(null, PgType.Unknown);
}

/// <param name="RowType">Null if the statement returns no rows.</param>
/// <param name="Count">The rows that it has returned or written.</param>
/// <param name="OutputArguments">For CALL, the argument that receives each column.</param>
internal readonly record struct PlResult(PgType? RowType, long Count, IReadOnlyList<PgTerm?>? OutputArguments = null);
