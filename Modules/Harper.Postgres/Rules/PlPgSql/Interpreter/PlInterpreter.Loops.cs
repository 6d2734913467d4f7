using static Harper.Core.Sql.Postgres.PlStatement;

namespace Harper.Core.Sql.Postgres;

internal sealed partial class PlInterpreter
{
    /// <summary>Whether a loop goes on after its body. It consumes an EXIT or CONTINUE that names it.</summary>
    private static bool Continues(Loop loop, ref PlStatement? jump)
    {
        if (jump is not Exit exit || exit.Target != loop.Scope) return jump is null;
        jump = null;
        return exit.IsContinue;
    }

    private async ValueTask<PlStatement?> WhileAsync(While loop)
    {
        while (await HoldsAsync(loop.Test).ConfigureAwait(false))
        {
            var jump = await RunAsync(loop.Body).ConfigureAwait(false);
            if (!Continues(loop, ref jump)) return jump;
        }

        return null;
    }

    /// <param name="assign">Puts an item into the loop's variables.</param>
    private async ValueTask<PlStatement?> IterateAsync<T>(Loop loop, IEnumerable<T> items, Action<T> assign)
    {
        var isFound = false;
        PlStatement? jump = null;
        foreach (var item in items)
        {
            isFound = true;
            assign(item);
            jump = await RunAsync(loop.Body).ConfigureAwait(false);
            if (!Continues(loop, ref jump)) break;
        }

        SetFound(isFound);
        return jump;
    }

    private async ValueTask<PlStatement?> ForRangeAsync(ForRange loop)
    {
        var first = await IntegerAsync(loop.From, "lower bound of FOR loop").ConfigureAwait(false);
        var last = await IntegerAsync(loop.To, "upper bound of FOR loop").ConfigureAwait(false);
        var step = loop.Step is null ? 1 : await IntegerAsync(loop.Step, "BY value of FOR loop").ConfigureAwait(false);
        if (step <= 0) throw PgError.BadArgument("BY value of FOR loop must be greater than zero");
        return await IterateAsync(loop, Counters(), counter => _frame.Define(loop.Counter, counter, PgType.Int4)).ConfigureAwait(false);

        IEnumerable<object> Counters()
        {
            var sign = loop.IsReverse ? -1 : 1;
            for (var counter = first; sign * counter <= sign * last; counter += sign * step) yield return (double)counter;
        }
    }

    private async ValueTask<PlStatement?> ForRowsAsync(ForRows loop)
    {
        using var buffer = new PlRowBuffer(host, maySpill: true);
        var result = await QueryAsync(loop.Query, buffer.Add).ConfigureAwait(false);
        var type = RowTypeOf(result);
        if (result.Count == 0) _frame.AssignRow(loop.Targets, new PlValue(null, type));
        return await IterateAsync(loop, buffer.Rows, row => _frame.AssignRow(loop.Targets, new PlValue(row, type))).ConfigureAwait(false);
    }

    private async ValueTask<PlStatement?> ForEachAsync(ForEach loop)
    {
        var (array, type) = await EvaluateAsync(loop.Array).ConfigureAwait(false);
        if (array is null) throw PgError.Of("22004", "FOREACH expression must not be null");
        var element = type.Element ?? throw PgError.Mismatch($"FOREACH expression must yield an array, not type {type}");
        var items = PgMatrix.ElementsOf(array);
        var dimensions = PgMatrix.LengthsOf(array).Length;
        if (loop.Slice > dimensions) throw PgError.Of("2202E", $"slice dimension ({loop.Slice}) is out of the valid range 0..{dimensions}");
        if (loop.Targets is [{ Path: [] } only] && (_frame[only.Variable].Type.Element is null) == (loop.Slice > 0))
            throw PgError.Mismatch($"FOREACH {(loop.Slice > 0 ? "... SLICE loop variable must" : "loop variable must not")} be of an array type");
        if (loop.Slice > 0) (items, element) = (array is PgMatrix matrix ? [.. matrix.Slices(loop.Slice)] : [array], type);
        if (loop.Targets.Count > 1 && element.Form != PgForm.Record) throw PgError.Mismatch("cannot assign non-composite value to a row variable");

        // The buffer accounts for the array, which no variable may be holding.
        using var buffer = new PlRowBuffer(host, maySpill: false);
        buffer.Add(new PlValue(items, type));
        return await IterateAsync(loop, items, item =>
        {
            if (loop.Targets is [var target]) _frame.Assign(target, new PlValue(item, element));
            else _frame.AssignRow(loop.Targets, new PlValue(item, element));
        }).ConfigureAwait(false);
    }

    private async ValueTask<PlStatement?> ForCursorAsync(ForCursor loop)
    {
        var (cursor, before) = (loop.Opening.Cursor, _frame[loop.Opening.Cursor]);
        await OpenAsync(loop.Opening, isPinned: true).ConfigureAwait(false);
        var (name, isFound) = (NameOf(cursor), false);
        PlStatement? jump = null;
        try
        {
            while (await Session.FetchAsync(name, FetchDirection.Forward, 1).ConfigureAwait(false) is (({ } row, var type), _))
            {
                isFound = true;
                _frame.Define(loop.Row, row, type);
                jump = await RunAsync(loop.Body).ConfigureAwait(false);
                if (!Continues(loop, ref jump)) break;
            }
        }
        finally
        {
            await Session.CloseCursorAsync(name, isPinned: true).ConfigureAwait(false);
        }

        if (before.Value is null) _frame.Assign(new PlTarget(cursor), before);
        SetFound(isFound);
        return jump;
    }
}
