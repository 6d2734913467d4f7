using System.Text;
using Harper.Core.Operations;
using static Harper.Core.Sql.Postgres.PlStatement;

namespace Harper.Core.Sql.Postgres;

internal sealed partial class PlInterpreter
{
    private const int MaxQuotedChars = 4096;

    // These three keep their values while an error propagates, and so tell where it arose.
    private PlStatement? _statement;
    private PlVariable? _initialized;
    private (string Text, bool IsExpression)? _running;

    /// <summary>The error whose handler is running.</summary>
    private OperationError? _handled;

    /// <summary>The error whose CONTEXT already names this call.</summary>
    private OperationError? _located;

    /// <summary>The lines of CONTEXT for this call.</summary>
    public string Location
    {
        get
        {
            var function = _initialized is not null ? $"{Title} line {_initialized.Line} during statement block local variable initialization"
                : _statement is not null ? $"{Title} line {_statement.Line} at {_statement.Kind}"
                : _returned is not null ? $"{Title} while casting return value to function's return type" : Title;
            if (_running is not var (text, isExpression)) return function;
            var quoted = text.Length > MaxQuotedChars ? text[..MaxQuotedChars] + "..." : text;
            return $"SQL {(isExpression ? "expression" : "statement")} \"{quoted}\"\n{function}";
        }
    }

    private string Title
    {
        get
        {
            var declaration = call.Declaration;
            var inputs = call.Routine.Types.Where((_, index) => declaration.Parameters[index].IsInput);
            return $"PL/pgSQL function {declaration.Name}{(declaration.Id is "" ? "" : $"({string.Join(',', inputs)})")}";
        }
    }

    private static void CheckMessage(int length)
    {
        if (length > PlLimits.MessageChars) throw PgError.Of("54000", $"a message has at most {PlLimits.MessageChars} characters");
    }

    private string WithCallers(string? context) => string.Join('\n', (host.Session?.Callers ?? []).Prepend(context));

    private OperationError Located(OperationError error) => error == _located ? error : _located = PgDiagnostics.WithContext(error, Location);

    private async ValueTask<PlStatement?> GuardedAsync(List<PlStatement> body, PlHandlers handlers)
    {
        if (host.Session is not null) await Session.BeginSubtransactionAsync().ConfigureAwait(false);
        var (outer, isUndone) = (_handled, true);
        (OperationError Error, PlHandler Handler) caught;
        try
        {
            var jump = await RunAsync(body).ConfigureAwait(false);
            isUndone = false;
            return jump;
        }
        catch (Exception failure) when (PgDiagnostics.Translate(failure) is { } error && handlers.Find(error) is { } handler)
        {
            caught = (Located(error), handler);
        }
        finally
        {
            if (host.Session is not null) await Session.EndSubtransactionAsync(isUndone).ConfigureAwait(false);
        }

        (_handled, _running, _initialized) = (caught.Error, null, null);
        try
        {
            _frame.Define(handlers.State, PgError.StateOf(_handled), PgType.Text);
            _frame.Define(handlers.Message, PgError.MessageOf(_handled), PgType.Text);
            return await RunAsync(caught.Handler.Body).ConfigureAwait(false);
        }
        finally
        {
            _handled = outer;
        }
    }

    private async ValueTask RaiseAsync(Raise raise)
    {
        if (raise is { Condition: null, Format: null, Options: [] })
            throw (_located = _handled) ?? PgError.Of("0Z002", "RAISE without parameters cannot be used outside an exception handler");
        var options = await OptionsAsync(raise).ConfigureAwait(false);
        var condition = options.GetValueOrDefault("errcode");
        var state = condition is not (null or "00000") ? PlConditions.StatesOf(condition)[0]
            : raise.Level switch { "exception" => PlConditions.Raised, "warning" => "01000", _ => "00000" };
        var message = options.GetValueOrDefault("message") ?? condition ?? state;
        var fields = new SqlDiagnostics
        {
            IsRaised = true,
            Detail = options.GetValueOrDefault("detail"),
            Hint = options.GetValueOrDefault("hint"),
            Schema = options.GetValueOrDefault("schema"),
            Table = options.GetValueOrDefault("table"),
            Column = options.GetValueOrDefault("column"),
            DataType = options.GetValueOrDefault("datatype"),
            Constraint = options.GetValueOrDefault("constraint"),
        };
        if (raise.Level == "exception") throw PgDiagnostics.Error(state, message, fields);
        await Session.NoticeAsync(raise.Level, state, message, fields with { Context = WithCallers(Location) }).ConfigureAwait(false);
    }

    private async ValueTask<Dictionary<string, string>> OptionsAsync(Raise raise)
    {
        Dictionary<string, string> options = [];
        if (raise.Condition is { } condition) options["errcode"] = condition;
        if (raise.Format is { } pieces)
        {
            var message = new StringBuilder(pieces[0]);
            foreach (var (index, argument) in raise.Arguments.Index())
            {
                var text = await TextAsync(argument).ConfigureAwait(false) ?? "<NULL>";
                CheckMessage(message.Length + text.Length);
                message.Append(text).Append(pieces[index + 1]);
            }

            options["message"] = message.ToString();
        }

        foreach (var (name, value) in raise.Options)
        {
            var text = await TextAsync(value).ConfigureAwait(false) ?? throw PgError.Of("22004", "RAISE statement option cannot be null");
            if (!options.TryAdd(name, text)) throw PgError.Syntax($"RAISE option already specified: {name.ToUpperInvariant()}");
            CheckMessage(options.Values.Sum(option => option.Length));
        }

        return options;
    }

    private async ValueTask AssertAsync(Assert assert)
    {
        if (host.Context.Settings.Find("plpgsql.check_asserts") is [_, ..] setting && !PgText.Truth(setting)) return;
        if (await HoldsAsync(assert.Test).ConfigureAwait(false)) return;
        var message = (assert.Message is null ? null : await TextAsync(assert.Message).ConfigureAwait(false)) ?? "assertion failed";
        CheckMessage(message.Length);
        throw PgError.Of(PlConditions.AssertFailure, message);
    }

    private ValueTask GetDiagnosticsAsync(GetDiagnostics statement)
    {
        if (statement.IsStacked && _handled is null)
            throw PgError.Of("0Z002", "GET STACKED DIAGNOSTICS cannot be used outside an exception handler");
        foreach (var (target, item) in statement.Items)
            _frame.Assign(target, item == "row_count" ? new(PgValue.Whole(_rowCount, PgType.Int8), PgType.Int8) : new(TextOf(item) ?? "", PgType.Text));
        return default;
    }

    private string? TextOf(string item)
    {
        if (item == "pg_context") return WithCallers(Location);
        var fields = PgDiagnostics.Of(_handled!);
        return item switch
        {
            "returned_sqlstate" => PgError.StateOf(_handled!),
            "message_text" => PgError.MessageOf(_handled!),
            "pg_exception_detail" => fields.Detail,
            "pg_exception_hint" => fields.Hint,
            "pg_exception_context" => WithCallers(fields.Context),
            "schema_name" => fields.Schema,
            "table_name" => fields.Table,
            "column_name" => fields.Column,
            "pg_datatype_name" => fields.DataType,
            _ => fields.Constraint,
        };
    }
}
