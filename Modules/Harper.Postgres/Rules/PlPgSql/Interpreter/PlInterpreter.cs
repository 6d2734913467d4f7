using static Harper.Core.Sql.Postgres.PlStatement;

namespace Harper.Core.Sql.Postgres;

/// <summary>
/// Runs one call of a PL/pgSQL routine (ADR 54). A method that runs statements returns the EXIT, CONTINUE or RETURN that has ended
/// them, or null if they ran to their end.
/// </summary>
internal sealed partial class PlInterpreter(PlRoutine routine, RoutineCall call, IPlHost host) : IDisposable
{
    private readonly PlProgram _program = routine.Program;
    private readonly PlFrame _frame = new(routine, host);
    private long _rowCount;

    private IPlSession Session => host.Session ?? throw PgError.NotServed("this statement in the function of an index or a constraint");

    public async ValueTask<object?> RunAsync()
    {
        try
        {
            DefineArguments();
            _statement = _program.Body;
            var jump = await BlockAsync(_program.Body).ConfigureAwait(false);
            _statement = null;
            return ResultOf(hasReturned: jump is Return);
        }
        catch (Exception failure) when (PgDiagnostics.Translate(failure) is { } error)
        {
            throw Located(error);
        }
    }

    public void Dispose() => _frame.Dispose();

    private void DefineArguments()
    {
        var (variables, result) = (_program.Variables, call.Routine.Result);
        for (var index = 0; index < call.Arguments.Length; index++) _frame.Define(variables[index], call.Arguments[index], call.Routine.Types[index]);
        SetFound(false);
        var next = _program.Found.Slot + 1;
        if (next < variables.Count && variables[next].Name == "$0") _frame.Define(variables[next], null, result);
        if (!call.Declaration.ReturnsTrigger) return;
        var trigger = call.Trigger ?? throw PgError.Of(PgError.NotServedState, "trigger functions can only be called as triggers");
        var values = PlTriggerVariables.ValuesOf(trigger);
        for (var index = 0; index < values.Length; index++)
        {
            var type = PlTriggerVariables.All[index].Type;
            _frame.Define(variables[next + index], values[index], type == PgType.Record ? result : type);
        }
    }

    private void SetFound(bool isFound) => _frame.Define(_program.Found, SqlValue.Of(isFound), PgType.Bool);

    private async ValueTask<PlStatement?> RunAsync(List<PlStatement> statements)
    {
        PlLimits.CheckStack();
        var outer = _statement;
        await host.PauseIfDueAsync().ConfigureAwait(false);
        PlStatement? jump = null;
        for (var index = 0; jump is null && index < statements.Count; index++)
        {
            var statement = _statement = statements[index];
            if (statement is Block or Conditional or Loop or Exit or Return) jump = await ControlAsync(statement).ConfigureAwait(false);
            else await StepAsync(statement).ConfigureAwait(false);
        }

        _statement = outer;
        return jump;
    }

    private ValueTask<PlStatement?> ControlAsync(PlStatement statement) => statement switch
    {
        Conditional conditional => ChooseAsync(conditional),
        Return result => ReturnAsync(result),
        Exit exit => ExitAsync(exit),
        While loop => WhileAsync(loop),
        ForRange loop => ForRangeAsync(loop),
        ForRows loop => ForRowsAsync(loop),
        ForCursor loop => ForCursorAsync(loop),
        ForEach loop => ForEachAsync(loop),
        _ => BlockAsync((Block)statement),
    };

    private ValueTask StepAsync(PlStatement statement) => statement switch
    {
        Assign assign => AssignAsync(assign),
        Execute execute => ExecuteAsync(execute),
        Perform perform => PerformAsync(perform.Query),
        Invoke invoke => InvokeAsync(invoke.Sql),
        ReturnNext next => ReturnNextAsync(next),
        ReturnQuery query => ReturnQueryAsync(query.Query),
        Raise raise => RaiseAsync(raise),
        Assert assert => AssertAsync(assert),
        Open open => OpenAsync(open, isPinned: false),
        Fetch fetch => FetchAsync(fetch),
        Close close => Session.CloseCursorAsync(NameOf(close.Cursor), isPinned: false),
        EndTransaction end => Session.EndTransactionAsync(end.Commits, end.Chains),
        _ => GetDiagnosticsAsync((GetDiagnostics)statement),
    };

    private async ValueTask<PlStatement?> BlockAsync(Block block)
    {
        foreach (var variable in block.Variables)
        {
            _frame.Declare(_initialized = variable);
            var value = variable.Default is { } first ? await EvaluateAsync(first).ConfigureAwait(false)
                : _frame[variable] with { Value = variable.Cursor is null ? null : variable.Name };
            _frame.Assign(new PlTarget(variable), value);
        }

        _initialized = null;
        var jump = block.Handlers is { } handlers
            ? await GuardedAsync(block.Body, handlers).ConfigureAwait(false)
            : await RunAsync(block.Body).ConfigureAwait(false);
        return jump is Exit exit && exit.Target == block.Scope ? null : jump;
    }

    private async ValueTask AssignAsync(Assign assign)
    {
        var path = assign.Target.Path;
        var subscripts = path is [] ? [] : new PlValue[path.Length];
        for (var index = 0; index < path.Length; index++)
            if (path[index].Subscript is { } subscript) subscripts[index] = await EvaluateAsync(subscript).ConfigureAwait(false);
        var value = await EvaluateAsync(assign.Value).ConfigureAwait(false);
        _frame.Assign(assign.Target, value, subscripts);
    }

    private async ValueTask<PlStatement?> ChooseAsync(Conditional conditional)
    {
        if (conditional.Subject is { } subject)
        {
            var (value, type) = (await EvaluateAsync(subject.Value).ConfigureAwait(false)).Resolved;
            _frame.Define(subject.Target.Variable, value, type);
        }

        foreach (var (test, body) in conditional.Branches)
            if (await HoldsAsync(test).ConfigureAwait(false)) return await RunAsync(body).ConfigureAwait(false);
        var otherwise = conditional.Otherwise ?? throw PgError.Of("20000", "case not found");
        return otherwise is [] ? null : await RunAsync(otherwise).ConfigureAwait(false);
    }

    private async ValueTask<PlStatement?> ExitAsync(Exit exit) => await HoldsAsync(exit.Test).ConfigureAwait(false) ? exit : null;

    /// <summary>A missing condition holds, and a null one does not.</summary>
    private async ValueTask<bool> HoldsAsync(PlSql? test) =>
        test is null || Cast(await EvaluateAsync(test).ConfigureAwait(false), PgType.Bool) is true;

    private object? Cast(PlValue value, PgType type) => new PlType(type).Convert(value, host.Context).Value;

    private async ValueTask<long> IntegerAsync(PlSql expression, string what) =>
        Cast(await EvaluateAsync(expression).ConfigureAwait(false), PgType.Int4) is { } value ? PgValue.Long(value)
            : throw PgError.Of("22004", $"{what} cannot be null");

    private async ValueTask<string?> TextAsync(PlSql expression) =>
        await EvaluateAsync(expression).ConfigureAwait(false) is ({ } value, var type) ? PgText.Of(value, type, host.Context) : null;
}
