using Harper.Core.Operations;
using Harper.Core.Sql.Functions;
using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Postgres;

/// <summary>The values that a cached statement computes before each execution, and what its tree assumes about that execution.</summary>
internal sealed class Placeholders(object?[] firstValues)
{
    private readonly PlaceholderSlot[] _parameters = Array.ConvertAll(firstValues, value => new PlaceholderSlot { Value = value });

    /// <summary>Each call comes after those that it reads.</summary>
    private readonly List<FoldedCall> _calls = [];
    private readonly List<(PlaceholderSlot Slot, object? Value)> _assumedValues = [];
    private readonly List<(PgTable Table, bool HasRows)> _assumedPending = [];

    /// <summary>False if the tree is right only for its first execution.</summary>
    public bool IsReusable { get; set; } = true;

    public int FoldedCalls => _calls.Count;

    public PlaceholderSlot Parameter(int number) => _parameters[number - 1];

    /// <summary>Equal calls share a slot, so that GROUP BY and DISTINCT recognize them. Null if the call fails for the first values.</summary>
    /// <param name="arguments">Literals and placeholders.</param>
    public PlaceholderSlot? Fold(SqlFunction function, Expression[] arguments, SqlRun run)
    {
        if (_calls.Find(known => known.IsSameAs(function, arguments)) is { } same) return same.Slot;
        var call = new FoldedCall(function, arguments);
        if (!call.TryEvaluate(run))
        {
            IsReusable = false;
            return null;
        }

        _calls.Add(call);
        return call.Slot;
    }

    public void AssumeValue(PlaceholderSlot slot) => _assumedValues.Add((slot, slot.Value));

    public void AssumePending(PgTable table, bool hasRows)
    {
        if (!_assumedPending.Contains((table, hasRows))) _assumedPending.Add((table, hasRows));
    }

    public bool Fits(PendingRows pending)
    {
        foreach (var (table, hasRows) in _assumedPending)
            if (pending.Of(table).Rows.IsEmpty == hasRows) return false;
        return true;
    }

    /// <summary>Returns false if these values need another tree. A call that fails does, since its error counts only if a row needs it.</summary>
    public bool TryAssign(object?[] values, SqlRun run)
    {
        for (var index = 0; index < _parameters.Length; index++) _parameters[index].Value = values[index];
        foreach (var call in _calls)
            if (!call.TryEvaluate(run)) return false;

        // Equal values can still give different results, as '1 month' and '30 days' do.
        foreach (var (slot, value) in _assumedValues)
            if (!Equals(slot.Value, value) || !Likeness.Holds(slot.Value, value)) return false;
        return true;
    }

    public void Clear()
    {
        foreach (var slot in _parameters) slot.Value = null;
        foreach (var call in _calls) call.Slot.Value = null;
    }

    private sealed class FoldedCall(SqlFunction function, Expression[] arguments)
    {
        public PlaceholderSlot Slot { get; } = new();

        public bool IsSameAs(SqlFunction other, Expression[] others)
        {
            if (function.Id != other.Id || arguments.Length != others.Length) return false;
            for (var index = 0; index < others.Length; index++)
                if (!arguments[index].IsSameAs(others[index])) return false;
            return true;
        }

        public bool TryEvaluate(SqlRun run)
        {
            var given = new object?[arguments.Length];
            var hasNull = false;
            for (var index = 0; index < given.Length; index++)
            {
                given[index] = arguments[index] is Placeholder placeholder ? placeholder.Slot.Value : ((Literal)arguments[index]).Value;
                hasNull |= given[index] is null;
            }

            run.Host.CheckDeadline();
            run.BeginRow();
            try
            {
                Slot.Value = hasNull && !function.TakesNull ? null : function.Apply(given, run);
                run.Hold(SqlValue.Size(Slot.Value));
                return true;
            }
            catch (OperationError error) when (error.Sql is { State: not "57014" })
            {
                return false;
            }
        }
    }
}
