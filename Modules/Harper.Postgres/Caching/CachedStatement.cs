using Harper.Core.Operations;
using Harper.Core.Sql.Planning;
using Harper.Core.Sql.Postgres;

namespace Harper.Actors.Postgres;

/// <summary>
/// A statement in one <see cref="BindingScope"/>, with the bound trees that no session is executing. Safe for any thread.
/// </summary>
/// <param name="grow">Reports a change of its memory.</param>
internal sealed class CachedStatement(BindingScope scope, PgType[] types, Action<long> grow)
{
    private const int MaxIdle = 32, MaxTries = 4;
    private const long MaxTreeBytes = 2 << 20;

    private readonly List<BoundStatement> _idle = [];
    private readonly Lock _lock = new();
    private bool _isEvicted;

    public BindingScope Scope => scope;

    /// <summary>What Parse answers for these parameter types.</summary>
    public PgPrepared? Description { get; set; }

    /// <summary>What the statement names, once it has been bound. Only their definitions and privileges may be read.</summary>
    public StatementRelations? Relations { get; private set; }

    /// <summary>It reads a system catalog, or a table whose column types depend on its rows.</summary>
    public bool IsUncacheable { get; private set; }

    public bool HasTypes(PgType[] others)
    {
        if (others.Length != types.Length) return false;
        for (var index = 0; index < types.Length; index++)
            if (others[index].Oid != types[index].Oid || others[index].Id != types[index].Id) return false;
        return true;
    }

    /// <summary>Starts an execution with an idle tree. Returns null if none fits.</summary>
    public BoundStatement? Reuse(PgContext context, object?[] values, int tries = MaxTries)
    {
        if (tries == 0 || Take(context.Pending) is not { } bound) return null;
        if (bound.TryReuse(context, values)) return bound;
        using (bound) return Reuse(context, values, tries - 1);
    }

    /// <summary>Binds a tree that is cached after its execution. Returns null if the statement has to be bound with literals.</summary>
    public async ValueTask<BoundStatement?> BindAsync(PgPrepared prepared, PgContext context, object?[] values)
    {
        var relations = new StatementRelations(prepared.Statement, context.Catalog);
        var named = ViewLowering.RelationsOf(prepared.Statement, context.Catalog, omitsFunctions: true);
        IsUncacheable = !named.TrueForAll(one => HasFixedTypes(one.Relation)) || PgLowering.SetsAlone(prepared.Statement);
        if (IsUncacheable) return null;
        try
        {
            var placeholders = new Placeholders(values);
            var lowering = await PgLowering.OfAsync(prepared.Statement, context, [.. prepared.Types], values).ConfigureAwait(false);
            var bound = new BoundStatement(prepared.Statement, lowering, placeholders);
            if (!placeholders.IsReusable) return null;
            if (bound.Bytes > MaxTreeBytes) return bound;
            bound.Release = Add;
            lowering.Run.Selects = new SelectCache();
            Relations = relations;
            return bound;
        }
        catch (OperationError error) when (error.Sql is { State: not "57014" })
        {
            // Binding with literals reports the error at its position in the client's text.
            return null;
        }
    }

    public void Evict()
    {
        lock (_lock)
        {
            (_isEvicted, Relations, Description) = (true, null, null);
            while (_idle.Count > 0) RemoveAt(_idle.Count - 1);
        }
    }

    private static bool HasFixedTypes(PgRelation? relation) => relation is PgView
        || (relation is PgTable { Definition.Declaration: not null } table && table.Columns.TrueForAll(column => column.IsTrusted));

    private BoundStatement? Take(PendingRows pending)
    {
        lock (_lock)
        {
            for (var index = _idle.Count - 1; index >= 0; index--)
                if (_idle[index].Fits(pending)) return RemoveAt(index);
            return null;
        }
    }

    private void Add(BoundStatement bound)
    {
        lock (_lock)
        {
            if (_isEvicted) return;
            if (_idle.Count == MaxIdle) RemoveAt(0);
            _idle.Add(bound);
            grow(bound.Bytes);
        }
    }

    private BoundStatement RemoveAt(int index)
    {
        var bound = _idle[index];
        _idle.RemoveAt(index);
        grow(-bound.Bytes);
        return bound;
    }
}
