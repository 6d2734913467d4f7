using System.Text.Json;
using Harper.Core.Identity;
using Harper.Core.Memory;
using Harper.Core.Operations;
using Harper.Core.Sql.Planning;
using Harper.Core.Sql.Running;
using Harper.Core.Sql.Syntax;
using Harper.Core.Transactions;

namespace Harper.Core.Sql;

/// <summary>The table that a statement writes, and the attributes that it sets.</summary>
public sealed record SqlTarget(DatabaseName Database, TableName Table, WriteMode Mode, IReadOnlyList<string> Attributes);

/// <summary>A parsed statement with its parameters: the way into SQL. Each run binds it to the tables as they are then.</summary>
public sealed class SqlStatement
{
    private const int MaxBytes = 4 << 20;

    /// <summary>About what the tree of a statement takes for each byte of its text.</summary>
    private const int CostOfByte = 40;

    private readonly SqlText _text;
    private readonly object? _parameters;
    private readonly long _bytes;
    private readonly bool _isAnalyzed;
    private Statement _statement;

    private SqlStatement(string text, ReadOnlySpan<byte> json, long bytes)
    {
        var parameters = json.IsEmpty ? null : SqlCodec.FromJson(json);
        (_text, _parameters, _bytes) = (new SqlText(text) { RoundedParameters = Kinds.RoundedNumbers.In(json) }, parameters, bytes);
        var tokens = new SqlTokens(_text);
        Named = tokens.Tables;
        IsExplained = tokens.Take("EXPLAIN");
        var at = tokens.Current.At;
        _isAnalyzed = IsExplained && tokens.Take("ANALYZE");
        try
        {
            _statement = new StatementParser(tokens, parameters).Parse();
        }
        catch (OperationError) when (text.Contains("ALL", StringComparison.OrdinalIgnoreCase))
        {
            if (WithColumnAll() is not { } other) throw;
            _statement = other;
        }
        if (_isAnalyzed && Target is not null) throw _text.Invalid(at, "EXPLAIN ANALYZE runs its statement, so it takes only a SELECT");
    }

    public bool IsExplained { get; }

    /// <summary>All tables that the text names, those of a WITH too.</summary>
    internal List<TableSource> Named { get; }

    internal string Text => _text.Value;

    /// <summary>Null: the statement is a SELECT.</summary>
    public SqlTarget? Target => _statement is not WriteStatement write ? null : new SqlTarget(
        write.Table.Database, write.Table.Table, write is InsertStatement ? WriteMode.Insert : write.Columns.Count > 0 ? WriteMode.Update : WriteMode.Delete, write.Columns);

    public static SqlStatement Parse(OperationFields fields, MemoryBudget memory)
    {
        var (sql, parameters) = (fields.Raw("sql") ?? default, fields.IsNull("parameters") ? default : fields.Raw("parameters") ?? default);
        var length = (long)sql.Length + parameters.Length;
        if (length > MaxBytes) throw new OperationError(413, $"A statement with its parameters has at most {MaxBytes >> 20} MiB: send many or large records with insert");
        if (!sql.IsEmpty && !fields.IsNull("sql") && sql.Span[0] != '"') throw OperationError.Bad("'sql' must be a string");
        if (fields.Text("sql") is not { Length: > 0 } text) throw OperationError.Bad("The 'sql' parameter is missing from the request body");
        if (parameters.Span is [not ((byte)'[' or (byte)'{'), ..]) throw OperationError.Bad("'parameters' must be a list for ? and $1, or an object for :name");
        using var lease = new MemoryLease(memory);
        lease.Need(length * CostOfByte);
        try
        {
            return new SqlStatement(text, parameters.Span, length * CostOfByte);
        }
        catch (JsonException error)
        {
            throw OperationError.Bad($"'parameters' cannot be read: {error.Message}");
        }
    }

    /// <summary>
    /// Binds a SELECT or an EXPLAIN, and returns what runs it: it writes the rows as a JSON array, and calls its second argument after each row. No record is
    /// read before that.
    /// </summary>
    public Func<Utf8JsonWriter, Func<ValueTask>, ValueTask> Read(ISqlHost host)
    {
        var run = new SqlRun(host, _text, _bytes) { Notes = _isAnalyzed ? new StepNotes() : null, Writes = _statement is WriteStatement };
        var plan = Planned(run);
        if (IsExplained && !_isAnalyzed) return (json, written) => AnswerRows.WriteAsync(PlanSteps.Columns, PlanSteps.Of(plan, Target), json, written);
        return (json, written) => AnswerRows.WriteAsync(plan!, run, json, written);
    }

    /// <summary>The writes that an INSERT, an UPDATE or a DELETE comes to.</summary>
    public IAsyncEnumerable<SqlWrite> Writes(ISqlHost host)
    {
        var run = new SqlRun(host, _text, _bytes) { Writes = true };
        var plan = Planned(run);
        var write = (WriteStatement)_statement;
        var decimals = new WrittenDecimals(write, host.Scope.View(write.Table.Database).Catalog.Find(write.Table.Table), _text);
        return write is InsertStatement insert ? WriteRows.InsertsAsync(insert, plan, decimals, run)
            : WriteRows.ChangesAsync((ChangeStatement)write, plan!, decimals, run);
    }

    private SelectPlan? Planned(SqlRun run)
    {
        SelectPlan? plan;
        try
        {
            plan = PlanOf(run);
        }
        catch (ColumnAllException found)
        {
            _statement = WithColumnAll() ?? throw found.Refusal;
            plan = PlanOf(run);
        }
        run.Host.Planned(plan);
        return plan;
    }

    /// <summary>The statement with ALL as a name wherever it could be the opposite of DISTINCT; null: it cannot be read so.</summary>
    private Statement? WithColumnAll()
    {
        var tokens = new SqlTokens(_text) { AllIsName = true };
        if (tokens.Take("EXPLAIN")) tokens.Take("ANALYZE");
        try
        {
            return new StatementParser(tokens, _parameters).Parse();
        }
        catch (OperationError)
        {
            return null;
        }
    }

    /// <summary>How the statement reads; null: it reads nothing.</summary>
    private SelectPlan? PlanOf(SqlRun run) => _statement switch
    {
        SelectStatement select => new SelectBinder(select, [], run).Plan(),
        InsertStatement { Query: { } query } => new SelectBinder(query, _statement.With, run).Plan(),
        ChangeStatement change => new SelectBinder(
            new SelectStatement(change.Values.ConvertAll(value => new SelectItem(value, "")), [change.Table], change.Where) { Limit = change.Limit },
            change.With, run).PlanChange(),
        _ => null,
    };
}
