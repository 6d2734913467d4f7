using System.Runtime.CompilerServices;

namespace Harper.Core.Sql.Postgres;

/// <summary>Runs a function that reads no table, as an index does, on the thread and within the deadline of its caller.</summary>
internal sealed class SelfContainedPlHost(PgContext context) : IPlHost
{
    /// <summary>Nested calls share their thread, and so their limit.</summary>
    [ThreadStatic]
    private static StrongBox<long>? _heldByThread;

    private readonly StrongBox<long> _held = _heldByThread ??= new();

    public PgContext Context => context;

    public IPlSession? Session => null;

    public ValueTask PauseIfDueAsync()
    {
        context.Host.CheckDeadline();
        return default;
    }

    public void Hold(long bytes)
    {
        if (bytes > 0) context.Host.Memory.Need(PlLimits.CheckMemory(_held.Value + bytes));
        Interlocked.Add(ref _held.Value, bytes);
    }

    public async ValueTask<PlResult> RunAsync(PlSql sql, PgType[] types, object?[] values, Func<PlValue, bool> take)
    {
        var lowering = await PgLowering.OfAsync(sql.Statement, context, types, values).ConfigureAwait(false);
        using var bound = new BoundStatement(sql.Statement, lowering, placeholders: null);
        var (type, count) = (PlRows.TypeOf(bound.Columns!), 0L);
        await foreach (var row in bound.PlannedRows().ConfigureAwait(false))
        {
            count++;
            if (!take(new PlValue(row[..type.Fields.Length], type))) break;
        }

        return new PlResult(type, count);
    }
}
