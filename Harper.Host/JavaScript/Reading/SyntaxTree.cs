using Acornima.Ast;

namespace Harper.Host.JavaScript.Reading;

/// <summary>A node of a parsed script with the way to it.</summary>
internal sealed record SyntaxTree(Node Node, SyntaxTree? Above)
{
    public IEnumerable<Node> Ancestors
    {
        get
        {
            for (var step = Above; step is not null; step = step.Above) yield return step.Node;
        }
    }

    /// <summary>Whether the node names a variable, and no property or label.</summary>
    public bool IsVariable => Node is Identifier && Above?.Node switch
    {
        MemberExpression { Computed: false } member => member.Object == Node,
        IProperty { Computed: false } property => property.Value == Node,
        LabeledStatement or BreakStatement or ContinueStatement => false,
        _ => true,
    };

    /// <summary>All nodes in the order of the text. The walk keeps its own stack, since generated code nests deeply.</summary>
    public static IEnumerable<SyntaxTree> Of(Node root)
    {
        var open = new Stack<SyntaxTree>([new SyntaxTree(root, null)]);
        while (open.TryPop(out var next))
        {
            yield return next;
            foreach (var child in next.Node.ChildNodes.Reverse()) open.Push(new SyntaxTree(child, next));
        }
    }

    /// <summary>The name of a member, as in <c>a.name</c> and <c>a['name']</c>; null: the code works it out.</summary>
    public static string? NameOf(Node key, bool isComputed) =>
        key is StringLiteral text ? text.Value : key is Identifier plain && !isComputed ? plain.Name : null;
}
