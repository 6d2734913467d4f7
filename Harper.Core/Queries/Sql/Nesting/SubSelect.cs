using Harper.Core.Operations;
using Harper.Core.Sql.Kinds;
using Harper.Core.Sql.Planning;
using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Nesting;

/// <summary>
/// A bound sub-select within an expression. The arguments of its call are the values that are compared with its rows, and then those that it takes from the
/// outer row. It runs once for the same outer values, as long as its answers have room and it is not volatile.
/// </summary>
internal sealed class SubSelect : ILateValue
{
    /// <summary>Binding a SELECT costs as much as binding this many values.</summary>
    private const int Parts = 50;

    private readonly Dictionary<object, SubAnswer> _answers = new(Likeness.Comparer);
    private readonly StatementState _state;
    private readonly OuterValues _outer;
    private readonly RowSource _rows;
    private readonly Func<SubAnswer> _begin;
    private readonly AwaitedCall? _function;
    private readonly int _compared, _at;
    private object?[] _wanted = [];
    private long _bytes;

    private SubSelect(int at, SubQuery query, Expression[] compared, ColumnBinder binder, int visible)
    {
        (_state, _outer, _compared) = (binder.Scope.State, new OuterValues(binder, visible), compared.Length);
        _state.CountParts(at, Parts);
        var checksWords = query.Kind == SubQueryKind.Any || (query.Kind != SubQueryKind.Exists && (binder.IsWrite || binder.Scope.ChecksWords));
        var inner = binder.Scope with { Outer = _outer, Recurring = null, ChecksWords = checksWords };
        var (volatileCalls, sideEffects) = (_state.VolatileCalls, _state.CallsWithSideEffects);
        _rows = SelectBinder.RowsOf(Bare(Query = query), inner, ignoresOrder: query.Kind != SubQueryKind.List, isProbed: query.Kind == SubQueryKind.Exists);
        IsVolatile = _state.VolatileCalls > volatileCalls && _outer.Arguments.Count > 0;
        var wanted = Math.Max(1, _compared);
        if (query.Kind != SubQueryKind.Exists && _rows.Columns.Length != wanted)
            throw _state.Run.Text.Invalid(at, $"this SELECT must give {wanted} column{(wanted > 1 ? "s" : "")}, but gives {_rows.Columns.Length}");
        var readers = new Func<object?, object?>?[compared.Length];
        var casts = new ImplicitCasts(binder);
        for (var place = 0; place < compared.Length; place++)
            (compared[place], readers[place]) = casts.WithRows(compared[place], query.Sign, _rows.Columns[place]);
        ComparesPlainly = Array.TrueForAll(readers, read => read is null);
        _begin = () => SubAnswer.Begin(at, query, readers, _state.Kept);
        Column = query.Kind == SubQueryKind.Value ? _rows.Columns[0]
            : new SourceColumn("") { Elements = query.Kind == SubQueryKind.List ? _rows.Columns[0].Time : TimeKind.None };
        IsForEachRow = _outer.Arguments.Exists(argument => argument.Parts().Any(part => part is Field));

        // It still runs only once, but not in a branch of CASE that is never taken.
        IsForEachRow |= _state.CallsWithSideEffects > sideEffects && query.Kind is SubQueryKind.Value or SubQueryKind.Exists;
    }

    private SubSelect(int at, AwaitedCall function, Expression[] arguments, ColumnBinder binder)
    {
        (_state, _outer, _function) = (binder.Scope.State, new OuterValues(binder, 0), function);
        _outer.Arguments.AddRange(arguments);
        _rows = function.RowsFor(_outer);
        Query = new SubQuery(new SelectStatement([], [], null), SubQueryKind.Value);
        _begin = () => SubAnswer.Begin(at, Query, [], _state.Kept);
        (Column, IsVolatile, _at) = (_rows.Columns[0], function.IsVolatile, at);
        IsForEachRow = !function.IsEager || arguments.SelectMany(argument => argument.Parts()).Any(DependsOnRow);
        if (!IsVolatile) return;
        _state.VolatileCalls++;
        _state.CallsWithSideEffects++;
        _state.Run.TakesLocks = true;

        static bool DependsOnRow(Expression part) => part is Field or Call { Detail: SubSelect { IsForEachRow: true } } || Formulas.IsVolatile(part);
    }

    /// <summary>It takes values from the row. Otherwise it runs before its SELECT is planned.</summary>
    public bool IsForEachRow { get; }

    /// <summary>It is correlated and has a volatile call, so its result holds for one outer row only.</summary>
    public bool IsVolatile { get; }

    /// <summary>The outcome of <see cref="SubSelectRisks.TryAsync"/>; null: it has not run.</summary>
    public bool? HasPassedTrial { get; set; }

    public SubQuery Query { get; }

    public RowSource Rows => _rows;

    /// <summary>How many of the arguments are compared with the rows.</summary>
    public int Compared => _compared;

    /// <summary>These are compared as they are, and not as the times or numbers that they spell.</summary>
    public bool ComparesPlainly { get; }

    public bool IsPlainIn => Query is { Kind: SubQueryKind.Any, Sign: "=" } && _compared == 1 && ComparesPlainly;

    public bool IsKnown => !IsForEachRow && _state.KnowsValues;

    public SourceColumn Column { get; }

    /// <summary>The answer of a sub-select that is not for each row, once <see cref="PrepareAsync"/> has run.</summary>
    public SubAnswer? Answer { get; private set; }

    public IEnumerable<object?[]> Steps => _function is not null ? []
        : _rows.Steps.Append(["sub-select", null, _outer.Arguments.Count == 0 ? "once, before the plan is chosen" : "for each outer value"]);

    /// <param name="compared">They are bound, and are replaced by the form in which they are compared.</param>
    public static Call Bind(int at, SubQuery query, Expression[] compared, ColumnBinder binder, int visible)
    {
        var bound = new SubSelect(at, query, compared, binder, visible);
        binder.SubSelects.Add(bound);
        return bound.Column.Describing(new Call(at, SubQuery.Name, [.. compared, .. bound._outer.Arguments]) { Detail = bound });
    }

    /// <summary>Equal calls share their results, but volatile ones only if they are copies of one call.</summary>
    public static Call Bind(Call written, AwaitedCall function, Expression[] arguments, ColumnBinder binder)
    {
        var bound = binder.SubSelects.Find(known => known._function == function && (!function.IsVolatile || known._at == written.At)
            && known._outer.Arguments.Zip(arguments).All(pair => pair.First.IsSameAs(pair.Second)));
        if (bound is null) binder.SubSelects.Add(bound = new SubSelect(written.At, function, arguments, binder));
        return new Call(written.At, SubQuery.Name, arguments) { Detail = bound, SqlType = written.SqlType };
    }

    public static bool CallSameFunction(Call one, Call other) =>
        one.Detail is SubSelect { _function: { } function } && function == (other.Detail as SubSelect)?._function;

    public static bool IsNeededFor(Expression expression) => expression.Parts().Any(part => part is Call { Detail: SubSelect { IsForEachRow: true } });

    public Formula FormulaOf(Formula[] arguments)
    {
        var (compared, outer) = (arguments[.._compared], arguments[_compared..]);
        if (!IsForEachRow) return row => Answer!.For(Formulas.Evaluate(compared, row));
        return row =>
        {
            var (sought, values) = (Formulas.Evaluate(compared, row), Formulas.Evaluate(outer, row));
            if (_state.Missing is not null) return null;
            if (_answers.TryGetValue(values, out var answer)) return answer.For(sought);
            (_state.Missing, _wanted) = (this, values);
            return null;
        };
    }

    public async ValueTask PrepareAsync()
    {
        _wanted = Formulas.Evaluate(new Formulas(_state.Run).Of(_outer.Arguments), []);
        if (IsVolatile) Forget();
        if (!_answers.ContainsKey(_wanted)) await RunAsync().ConfigureAwait(false);
        Answer = _answers[_wanted];
    }

    /// <summary>Finds the answer that was last missed.</summary>
    public async ValueTask RunAsync()
    {
        if (_bytes > _state.Run.Host.StepBytes / 4 || (_bytes > _state.Run.Host.StepBytes / 16 && !_state.Kept.HasRoomFor(_bytes))) Forget();
        var answer = _begin();
        _outer.Values = _wanted;
        try
        {
            await answer.FillAsync(_rows, _state).ConfigureAwait(false);
        }
        catch (OperationError error) when (_state.Run.IsTyped && (DeferredErrors.CanDefer(error) || IsRaisedEarly(error)))
        {
            answer.Clear();
            answer = new SubAnswer.Failed(error, _state.Kept);
            answer.Hold(SubAnswer.Failed.Size);
        }

        answer.Hold(SqlValue.Size(_wanted) + 128);
        _bytes += answer.Bytes;
        _answers[_wanted] = answer;
    }

    private bool IsRaisedEarly(OperationError error) => _function is not null && !IsForEachRow && error.Sql is { State: not ['5', ..] };

    /// <summary>The asterisk after EXISTS reads no attribute.</summary>
    private static SelectStatement Bare(SubQuery query) => query.Kind == SubQueryKind.Exists
        && query.Query is { Items: [{ Value: Column { Name: null, Table: [] } all }], From: [_, ..], GroupBy: [], OrderBy: [], Having: null }
        && query.Query is { Distinct: false, DistinctOn: [] } ? query.Query with { Items = [new SelectItem(new Literal(all.At, 1d), "")] } : query.Query;

    public void Forget()
    {
        foreach (var answer in _answers.Values) answer.Clear();
        _answers.Clear();
        _bytes = 0;
    }
}
