using Acornima;
using Acornima.Ast;
using Harper.Core.Operations;
using Harper.Core.Schema;

namespace Harper.Host.JavaScript.Reading;

/// <summary>
/// A function of <c>setComputedAttribute</c>. Its text becomes the attribute's expression, so that searches, indexes and other nodes have the value without
/// asking an isolate. So the function may use nothing but its record.
/// </summary>
/// <param name="Place">The file and line of the call.</param>
internal sealed record ComputingFunction(string Database, string Table, string Attribute, string Text, string Place)
{
    private static readonly string[] Globals =
    [
        "undefined", "NaN", "Infinity", "Math", "Number", "String", "Boolean", "BigInt", "Date", "JSON", "Array", "Object", "RegExp", "Map", "Set", "Error",
        "parseInt", "parseFloat", "isNaN", "isFinite", "encodeURIComponent", "decodeURIComponent", "encodeURI", "decodeURI",
    ];

    /// <exception cref="OperationError">400: the function cannot compute the attribute.</exception>
    public List<DeclaredTable> AddTo(IReadOnlyList<DeclaredTable> tables)
    {
        var table = tables.FirstOrDefault(one => one.Database.Value == Database && one.Spec.Name.Value == Table);
        if (table?.Spec.Derived.Find(Attribute) is not { Relationship: null } attribute)
            throw Refusal($"no schema of this application declares {Attribute} as @computed");
        var names = AttributesRead([.. table.Spec.Attributes.Select(stored => stored.Name)]);
        var expression = $"({Text})({{ {string.Join(", ", names)} }})";
        if (Parse(expression) is null) throw Refusal($"one of {string.Join(", ", names)} is a reserved word of JavaScript");
        var derived = new DerivedAttributes(table.Spec.Derived.Items.Replace(attribute, attribute with { Expression = expression }));
        return [.. tables.Select(one => ReferenceEquals(one, table) ? one with { Spec = one.Spec with { Derived = derived } } : one)];
    }

    private List<string> AttributesRead(HashSet<string> stored)
    {
        if (Parse(Text) is not IFunction { Async: false, Generator: false, Params.Count: <= 1 } function)
            throw Refusal("it needs an arrow function or a function with one parameter, and not an async one");
        var nodes = SyntaxTree.Of((Node)function).ToList();
        var own = nodes.SelectMany(place => Declared(place.Node)).Concat(Globals).ToHashSet();
        var outer = nodes.Where(place => place.IsVariable).Select(place => ((Identifier)place.Node).Name).Where(name => !own.Contains(name))
            .Concat(nodes.Where(place => place.Node is ThisExpression).Select(_ => "this")).Distinct().ToList();
        if (outer.Count > 0) throw Refusal($"the function runs apart from the application, so it cannot use {string.Join(", ", outer)}: write that into it");
        List<string?> read = function.Params is [var record] ? record switch
        {
            ObjectPattern parts => [.. parts.Properties.Select(part => part is Property named ? SyntaxTree.NameOf(named.Key, named.Computed) : null)],
            Identifier whole =>
            [
                .. from place in nodes
                   where place.IsVariable && place.Node != whole && ((Identifier)place.Node).Name == whole.Name
                   select place.Above!.Node is MemberExpression member && member.Object == place.Node
                       ? SyntaxTree.NameOf(member.Property, member.Computed) : null,
            ],
            _ => [null],
        } : [];
        if (read.Contains(null)) throw Refusal("the function must name each attribute that it reads, as in record.price");
        return read.Find(name => !stored.Contains(name!)) is { } unknown
            ? throw Refusal($"the function reads {unknown}, which the schema does not declare as a stored attribute")
            : [.. read.OfType<string>().Distinct()];
    }

    private static IEnumerable<string> Declared(Node node) => node switch
    {
        VariableDeclarator variable => Bound(variable.Id),
        IFunction function => function.Params.Append(function.Id).SelectMany(Bound),
        CatchClause caught => Bound(caught.Param),
        _ => [],
    };

    private static IEnumerable<string> Bound(Node? pattern) => pattern switch
    {
        null => [],
        Identifier one => [one.Name],
        AssignmentPattern withDefault => Bound(withDefault.Left),
        Property part => Bound(part.Value),
        _ => pattern.ChildNodes.SelectMany(Bound),
    };

    private static Expression? Parse(string text)
    {
        try
        {
            return new Parser().ParseExpression(text, strict: true);
        }
        catch (ParseErrorException)
        {
            return null;
        }
    }

    private OperationError Refusal(string reason) => OperationError.Bad($"{Place}: setComputedAttribute for {Table}.{Attribute}: {reason}");
}
