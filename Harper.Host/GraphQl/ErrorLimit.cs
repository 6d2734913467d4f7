using GraphQL.Validation;
using GraphQLParser.AST;

namespace Harper.Host.GraphQl;

/// <summary>Ends the validation when an answer could show no more errors, since the library reads the query anew to find the line of each.</summary>
internal sealed class ErrorLimit : ValidationRuleBase
{
    public override ValueTask<INodeVisitor?> GetPreNodeVisitorAsync(ValidationContext context) => new(new MatchingNodeVisitor<ASTNode>(Check));

    private static void Check(ASTNode node, ValidationContext context)
    {
        if (context.HasErrors && context.Errors.Count() >= ResultWriter.MaxErrors) throw context.Errors.First();
    }
}
