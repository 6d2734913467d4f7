using System.Collections.Immutable;
using GraphQLParser;
using GraphQLParser.AST;
using GraphQLParser.Exceptions;
using Harper.Core.Identity;
using Harper.Core.Schema;

namespace Harper.Host.Schema;

/// <summary>Reads GraphQL schema files with GraphQL-Parser: types marked <c>@table</c> become tables (R-SCH-11).</summary>
public sealed class GraphQlSchemaReader : IGraphQlSchemaReader
{
    private const int MaxDepth = 64;

    /// <summary>
    /// The parser's time for explaining an error grows with the square of the line's length: a line of a megabyte would keep a node from starting.
    /// </summary>
    private const int MaxLineLength = 4 * 1024;

    public DeclaredSchema Read(string text)
    {
        if (EndlessLine(text) is { } line) return Refused(line, $"line {line}: a line has {MaxLineLength} characters at most");
        GraphQLDocument document;
        try
        {
            document = Parser.Parse(text, new ParserOptions { MaxDepth = MaxDepth });
        }
        catch (GraphQLParserException error)
        {
            return Refused(error.Location.Line, $"line {error.Location.Line}, column {error.Location.Column}: {error.Description}{Hint(error.Description)}");
        }
        int LineOf(GraphQLLocation at) => text.AsSpan(0, Math.Min(at.Start, text.Length)).Count('\n') + 1;
        if (GraphQlRows.Strays(document).FirstOrDefault() is { } stray)
            return Refused(LineOf(stray.Location), $"@{stray.Name.StringValue} would protect no rows here: write @rows on the type, beside @table");
        var tables = new List<DeclaredTable>();
        var found = new List<SchemaProblem>();
        void Found(GraphQLLocation at, string problem) => found.Add(new SchemaProblem(LineOf(at), problem));
        var problems = new List<string>();
        foreach (var type in document.Definitions.OfType<GraphQLObjectTypeDefinition>())
        {
            if (GraphQlDirectives.Find(type, "table") is not { } table) continue;
            if (GraphQlTable.Read(type, table, document, problems) is { } declared)
            {
                // A slip must not open a table that was meant to have a rule.
                if (GraphQlRows.AddTo(ref declared, type) is { } fault)
                    return Refused(LineOf(type.Location), $"type {type.Name.StringValue}: @rows: {fault}");
                var twice = $"type {type.Name.StringValue}: table '{declared.Database}.{declared.Spec.Name}' is declared twice";
                if (!tables.Exists(other => other.Database == declared.Database && other.Spec.Name == declared.Spec.Name)) tables.Add(declared);
                else if (GraphQlDirectives.Has(type, "rows")) return Refused(LineOf(type.Location), $"{twice}, so this @rows has no effect: keep one type");
                else problems.Add(twice);
            }
            foreach (var problem in problems) Found(type.Location, problem);
            problems.Clear();
        }
        new GraphQlReview(document, Found).Run();
        return new DeclaredSchema([.. tables], [.. found.Select(problem => problem.Text)]) { Places = [.. found.OrderBy(problem => problem.Line)] };
    }

    /// <summary>Advice for common mistakes, such as the comment signs of other languages.</summary>
    private static string Hint(string problem) =>
        problem.Contains("Unexpected character \"/\"", StringComparison.Ordinal) ? "; comments begin with #"
        : problem.Contains("Unexpected character", StringComparison.Ordinal) || problem.Contains("Invalid number", StringComparison.Ordinal) ? "; names consist of the letters A to Z, digits and _"
        : "";

    private static DeclaredSchema Refused(int line, string problem) => new([], [problem]) { Places = [new SchemaProblem(line, problem)], IsUnreadable = true };

    private static int? EndlessLine(string text)
    {
        var line = 1;
        foreach (var one in text.AsSpan().EnumerateLines())
        {
            if (one.Length > MaxLineLength) return line;
            line++;
        }
        return null;
    }
}
