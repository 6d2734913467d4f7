using Harper.Core.Operations;
using Harper.Core.Permissions;
using Harper.Core.Schema;
using Harper.Core.Sql.Planning;
using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Postgres;

/// <summary>The resolved types and the formulas of one program, for one schema, role and search path. It serves one call at a time.</summary>
internal sealed class PlBindings(PlProgram program)
{
    /// <summary>An expression over a record is bound once for each shape of that record.</summary>
    private const int MaxVariants = 16;

    /// <summary>Folded constants can be large, and an idle instance keeps them.</summary>
    private const long MaxConstantBytes = 64 << 10;

    private readonly PlType?[] _types = new PlType?[program.Variables.Count];
    private readonly List<Bound>?[] _expressions = new List<Bound>?[program.Fragments.Count];
    private readonly List<Bound> _assigned = [];
    private readonly SqlRun _run = new(null!, new SqlText(""), 0) { IsTyped = true };
    private DatabaseSchema[] _schemas = [];
    private RolePermission? _role;
    private (string Database, string BindingKey, bool HasSession) _scope;
    private PgContext? _context;

    public SqlRun Run => _run;

    public bool HasScopeOf(IPlHost host) => _scope == ScopeOf(host) && ReferenceEquals(_role, host.Context.Host.Node.Sight);

    /// <summary>Forgets what the host's current context outdates.</summary>
    public void Attach(IPlHost host)
    {
        var context = host.Context;
        if (context == _context) return;
        Detach();
        _run.Restart(context.Host, _context = context);
        var schemas = context.Host.Node.Databases.Select(database => database.Schema);
        if (HasScopeOf(host) && schemas.SequenceEqual(_schemas, ReferenceEqualityComparer.Instance)) return;
        (_schemas, _role, _scope) = ([.. schemas], context.Host.Node.Sight, ScopeOf(host));
        Array.Clear(_types);
        Array.Clear(_expressions);
    }

    public void Detach()
    {
        foreach (var bound in _assigned)
        {
            bound.Placeholders.Clear();
            bound.IsAssigned = false;
        }

        _assigned.Clear();
        _run.Restart(null!, _context = null);
    }

    public PlType TypeOf(PlVariable variable) => _types[variable.Slot] ??= PlType.Resolve(variable, _context!.Catalog);

    /// <summary>Returns null if the expression has to run as a statement.</summary>
    public PlValue? TryEvaluate(PlSql sql, PgType[] types, object?[] values)
    {
        if (sql.Term is null || Find(sql, types) is not { Formula: { } formula } bound) return null;
        if (bound is { IsAssigned: false, Placeholders.FoldedCalls: > 0 })
        {
            if (!bound.Placeholders.TryAssign([], _run)) return null;
            bound.IsAssigned = true;
            _assigned.Add(bound);
        }

        _run.BeginRow();
        return new PlValue(formula(values), bound.Result);
    }

    private static (string, string, bool) ScopeOf(IPlHost host) =>
        (host.Context.Settings.Database, host.Context.Settings.BindingKey, host.Session is not null);

    /// <summary>These take locks, change the session, or read a catalog for which the node may have to catch up.</summary>
    private static bool NeedsStatement(PgTerm.Function call) => call.Name is "set_config" or ['p', 'g', '_', ..]
        || call.Name.StartsWith("to_reg", StringComparison.Ordinal);

    private Bound Find(PlSql sql, PgType[] types)
    {
        var variants = _expressions[sql.Index] ??= [];
        foreach (var variant in variants)
            if (variant.HasTypes(types)) return variant;
        if (variants.Count == MaxVariants)
        {
            _assigned.Remove(variants[0]);
            variants.RemoveAt(0);
        }

        variants.Add(Bind(sql, [.. types]));
        return variants[^1];
    }

    private Bound Bind(PlSql sql, PgType[] types)
    {
        var (bound, held) = (new Bound(types), _run.Held);
        if (sql.Statement.Calls.Exists(NeedsStatement)) return bound;
        try
        {
            var lowering = new PgLowering(_context!, _run, types, []) { Placeholders = bound.Placeholders, ParametersAreFields = true };
            var value = new PgScope(lowering).In("an expression").Lower(sql.Term!);
            var isFormula = bound.Placeholders.IsReusable && !value.Value.Parts().Any(part => part is Call { Detail: not null });
            if (isFormula && _run.Held - held <= MaxConstantBytes) (bound.Formula, bound.Result) = (new Formulas(_run).Of(value.Value), value.Type);
        }
        catch (OperationError error) when (error.Status == 400)
        {
            // A statement accepts more, such as aggregates, and otherwise reports the same error.
        }

        bound.Placeholders.Clear();
        _run.Hold(held - _run.Held);
        return bound;
    }

    private sealed class Bound(PgType[] types)
    {
        /// <summary>Holds the results of stable calls, such as <c>now()</c>.</summary>
        public Placeholders Placeholders { get; } = new([]);

        public bool IsAssigned { get; set; }

        public Formula? Formula { get; set; }

        public PgType Result { get; set; } = PgType.Unknown;

        public bool HasTypes(PgType[] others)
        {
            for (var index = 0; index < types.Length; index++)
                if (types[index] != others[index] && (types[index].Oid, types[index].Id) != (others[index].Oid, others[index].Id)) return false;
            return true;
        }
    }
}
