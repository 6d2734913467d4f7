namespace Harper.Core.Sql.Postgres;

/// <summary>A statement of PL/pgSQL.</summary>
/// <param name="Kind">Its name in the CONTEXT of an error.</param>
internal abstract record PlStatement(string Kind)
{
    public int Line { get; init; }

    /// <param name="Scope">Identifies the block for EXIT.</param>
    public sealed record Block(PlScope Scope, List<PlVariable> Variables, List<PlStatement> Body, PlHandlers? Handlers)
        : PlStatement("statement block");

    public sealed record Assign(PlTarget Target, PlSql Value) : PlStatement("assignment");

    /// <summary>IF or CASE.</summary>
    /// <param name="Otherwise">Null for a CASE without ELSE.</param>
    public sealed record Conditional(string Kind, List<(PlSql Test, List<PlStatement> Body)> Branches, List<PlStatement>? Otherwise)
        : PlStatement(Kind)
    {
        /// <summary>Computes the value that the tests of a simple CASE compare.</summary>
        public Assign? Subject { get; init; }
    }

    public abstract record Loop(string Kind) : PlStatement(Kind)
    {
        /// <summary>Identifies the loop for EXIT and CONTINUE.</summary>
        public PlScope? Scope { get; init; }

        public List<PlStatement> Body { get; init; } = [];
    }

    public sealed record While(PlSql? Test) : Loop(Test is null ? "LOOP" : "WHILE");

    public sealed record ForRange(PlVariable Counter, PlSql From, PlSql To, PlSql? Step, bool IsReverse)
        : Loop("FOR with integer loop variable");

    public sealed record ForRows(List<PlTarget> Targets, PlQuery Query)
        : Loop(Query.Using is null ? "FOR over SELECT rows" : "FOR over EXECUTE statement");

    public sealed record ForCursor(PlVariable Row, Open Opening) : Loop("FOR over cursor");

    public sealed record ForEach(List<PlTarget> Targets, int Slice, PlSql Array) : Loop("FOREACH over array");

    public sealed record Exit(PlScope Target, bool IsContinue, PlSql? Test) : PlStatement(IsContinue ? "CONTINUE" : "EXIT");

    public sealed record Return(PlSql? Value) : PlStatement("RETURN");

    public sealed record ReturnNext(PlSql? Value) : PlStatement("RETURN NEXT");

    public sealed record ReturnQuery(PlQuery Query) : PlStatement("RETURN QUERY");

    /// <param name="Condition">A condition name or a SQLSTATE.</param>
    /// <param name="Format">The pieces of the message between its arguments.</param>
    public sealed record Raise(
        string Level, string? Condition, List<string>? Format, List<PlSql> Arguments, List<(string Name, PlSql Value)> Options) : PlStatement("RAISE");

    public sealed record Assert(PlSql Test, PlSql? Message) : PlStatement("ASSERT");

    public sealed record Execute(PlQuery Query, PlInto? Into) : PlStatement(Query.Using is null ? "SQL statement" : "EXECUTE");

    public sealed record Perform(PlSql Query) : PlStatement("PERFORM");

    /// <summary>CALL or DO, either of which may end the transaction.</summary>
    public sealed record Invoke(string Kind, PlSql Sql) : PlStatement(Kind);

    public sealed record GetDiagnostics(bool IsStacked, List<(PlTarget Target, string Item)> Items)
        : PlStatement(IsStacked ? "GET STACKED DIAGNOSTICS" : "GET DIAGNOSTICS");

    public sealed record Open(PlVariable Cursor, List<Assign> Arguments, PlQuery Query, bool IsForwardOnly) : PlStatement("OPEN");

    /// <param name="Targets">Null for MOVE.</param>
    public sealed record Fetch(PlVariable Cursor, FetchDirection Direction, PlSql Count, List<PlTarget>? Targets)
        : PlStatement(Targets is null ? "MOVE" : "FETCH");

    public sealed record Close(PlVariable Cursor) : PlStatement("CLOSE");

    public sealed record EndTransaction(bool Commits, bool Chains) : PlStatement(Commits ? "COMMIT" : "ROLLBACK");
}

internal enum FetchDirection { Forward, Backward, Absolute, Relative }

/// <summary>The EXCEPTION section of a block, with its variables SQLSTATE and SQLERRM.</summary>
internal sealed record PlHandlers(PlVariable State, PlVariable Message, List<PlHandler> All)
{
    public PlHandler? Find(Operations.OperationError error) =>
        All.Find(handler => handler.Conditions.Exists(condition => PlConditions.Catches(condition, error)));
}

/// <param name="Conditions">SQLSTATEs, or <see cref="PlConditions.Others"/>.</param>
internal sealed record PlHandler(List<string> Conditions, List<PlStatement> Body);
