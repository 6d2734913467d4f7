using Acornima.Ast;
using Harper.Core.Schema;
using Jint;

namespace Harper.Host.Schema;

/// <summary>
/// Lets an expression name other computed attributes, by writing their expressions into it. So indexes, and peers that only follow the table's rules, need
/// no more than its text. An attribute's own name stands for the value that a record has stored under it.
/// </summary>
internal static class ComputedChains
{
    /// <param name="all">The derived attributes of the table.</param>
    public static DerivedAttribute Complete(DerivedAttribute attribute, List<DerivedAttribute> all, Action<string> report)
    {
        if (attribute.Expression is not { } expression || all.Count == 1) return attribute;
        var (needed, begun) = (new List<DerivedAttribute>(), new HashSet<string> { attribute.Name });
        Visit(attribute);
        for (var at = needed.Count - 1; at >= 0; at--)
            expression = $"(({needed[at].Name}) => ({expression}))((() => {{ try {{ return ({needed[at].Expression}); }} catch {{}} }})())";
        return attribute with { Expression = expression };

        void Visit(DerivedAttribute one)
        {
            if (ComputedExpressions.ProblemOf(one.Expression!) is not null) return;
            var variables = VariablesIn(Engine.PrepareScript($"({one.Expression})").Program!).ToHashSet();
            foreach (var other in all.Where(other => other != one && variables.Contains(other.Name)))
            {
                if (other.Expression is null) report($"cannot be computed from {other.Name}, which is a relationship or is computed by an application");
                else if (other == attribute) report($"is computed from {one.Name}, which is computed from it");
                else if (begun.Add(other.Name))
                {
                    Visit(other);
                    needed.Add(other);
                }
            }
        }
    }

    private static IEnumerable<string> VariablesIn(Node node) => node switch
    {
        Identifier variable => [variable.Name],
        MemberExpression { Computed: false } member => VariablesIn(member.Object),
        Property { Computed: false } property => VariablesIn(property.Value),
        IFunction function => VariablesIn(function.Body).Except(function.Params.SelectMany(VariablesIn)),
        _ => node.ChildNodes.SelectMany(VariablesIn),
    };
}
