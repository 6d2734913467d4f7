using System.Runtime.CompilerServices;
using Harper.Core.Schema;

namespace Harper.Core.Sql.Postgres;

/// <summary>A parsed routine with the bindings that no call is using. It lives as long as its declaration. Safe for any thread.</summary>
internal sealed class PlRoutine(PlProgram program)
{
    public const string InlineName = "inline_code_block";

    private static readonly ConditionalWeakTable<RoutineDeclaration, PlRoutine> Parsed = [];

    /// <summary>Recursion needs one instance for each level, but a long body must not multiply its memory.</summary>
    private readonly int _maxIdle = Math.Clamp(1024 / (program.Fragments.Count + 1), 4, 32);
    private readonly List<PlBindings> _idle = [];
    private readonly Lock _lock = new();

    public PlProgram Program => program;

    public static PlRoutine Of(RoutineDeclaration declaration) =>
        Parsed.GetValue(declaration, static routine => new PlRoutine(PlParser.Parse(routine, SchemaIndex.LastPartOf(routine.Name))));

    /// <summary>A DO block runs as a procedure without an id.</summary>
    public static RoutineDeclaration Inline(string code) => new(InlineName, Id: "") { IsProcedure = true, Language = "plpgsql", Body = code };

    public PlBindings Rent(IPlHost host)
    {
        lock (_lock)
        {
            for (var index = _idle.Count - 1; index >= 0; index--)
            {
                var bindings = _idle[index];
                if (!bindings.HasScopeOf(host)) continue;
                _idle.RemoveAt(index);
                return bindings;
            }
        }

        return new PlBindings(program);
    }

    public void Return(PlBindings bindings)
    {
        bindings.Detach();
        lock (_lock)
        {
            if (_idle.Count == _maxIdle) _idle.RemoveAt(0);
            _idle.Add(bindings);
        }
    }
}
