using System.Text.Json;
using Acornima;
using Acornima.Ast;

namespace Harper.Host.JavaScript.Reading;

/// <summary>Reads from the text of a module what it takes from other modules and from the globals, without running it. <c>needs.js</c> judges that.</summary>
internal static class ScriptNeeds
{
    private static readonly ParserOptions Options = new() { AllowReturnOutsideFunction = true, AllowHashBang = true };

    /// <returns>A JSON list of <see cref="Need"/>; empty if the text is no JavaScript, which V8 says better.</returns>
    public static string Of(string text)
    {
        var needs = new List<Need>();
        var nodes = Parse(text) is { } program ? SyntaxTree.Of(program).ToList() : [];
        var wholeModules = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var place in nodes)
        {
            if (ModuleOf(place.Node) is not { } module) continue;
            var isRequired = place.Node is CallExpression;
            Add(place, module, null, isRequired);
            foreach (var specifier in (place.Node as ImportDeclaration)?.Specifiers ?? [])
            {
                if (specifier is ImportSpecifier named) Add(place, module, SyntaxTree.NameOf(named.Imported, isComputed: false), isRequired);
                else wholeModules[specifier.Local.Name] = module;
            }
            var bound = isRequired ? (place.Above!.Node as VariableDeclarator)?.Id : null;
            if (bound is Identifier whole) wholeModules[whole.Name] = module;
            foreach (var part in (bound as ObjectPattern)?.Properties.OfType<Property>() ?? [])
                Add(place, module, SyntaxTree.NameOf(part.Key, part.Computed), true);
        }
        foreach (var place in nodes)
        {
            if (place.Node is not MemberExpression { Object: Identifier owner } member || SyntaxTree.NameOf(member.Property, member.Computed) is not { } name)
                continue;
            if (wholeModules.TryGetValue(owner.Name, out var module)) Add(place, module, name, false);
            else if (owner.Name is "server" or "process" or "context" or "WebAssembly") Add(place, null, $"{owner.Name}.{name}", false);
        }
        return JsonSerializer.Serialize(needs, JsonSerializerOptions.Web);

        void Add(SyntaxTree place, string? module, string? name, bool isRequired)
        {
            // Code that tries has another way.
            if (place.Ancestors.Any(node => node is TryStatement) && name is null) return;
            var isAlways = !place.Ancestors.Any(node => node is IFunction or IfStatement or ConditionalExpression or LogicalExpression or TryStatement);
            needs.Add(new Need(module, name, place.Node.Location.Start.Line, isRequired, isAlways));
        }
    }

    private static string? ModuleOf(Node node) => node switch
    {
        ImportDeclaration import => import.Source.Value,
        ExportAllDeclaration all => all.Source.Value,
        ExportNamedDeclaration some => some.Source?.Value,
        ImportExpression { Source: StringLiteral later } => later.Value,
        CallExpression { Callee: Identifier { Name: "require" }, Arguments: [StringLiteral required] } => required.Value,
        _ => null,
    };

    private static Node? Parse(string text)
    {
        foreach (var parse in (Func<Parser, Node>[])[parser => parser.ParseModule(text), parser => parser.ParseScript(text)])
        {
            try
            {
                return parse(new Parser(Options));
            }
            catch (Exception failure) when (failure is ParseErrorException or InsufficientExecutionStackException)
            {
                // The text may be of the other kind.
            }
        }
        return null;
    }

    /// <param name="Module">Null: the name is that of a global with its member.</param>
    /// <param name="Name">Null: the module itself.</param>
    /// <param name="IsAlways">Loading the module needs it, and not only one of its functions.</param>
    private sealed record Need(string? Module, string? Name, int Line, bool IsRequired, bool IsAlways);
}
