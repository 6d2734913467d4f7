using GraphQL;
using GraphQL.Types;
using GraphQL.Validation;
using GraphQL.Validation.Errors;
using GraphQLParser.AST;
using Harper.Host.Configuration;

namespace Harper.Host.GraphQl;

/// <summary>
/// GraphQL's rules that a field exists, and that objects have a selection and scalars none. A query may also select any parts of a value of the type Any.
/// </summary>
internal sealed class FieldRule : ValidationRuleBase
{
    public override ValueTask<INodeVisitor?> GetPreNodeVisitorAsync(ValidationContext context) => new(new MatchingNodeVisitor<GraphQLField>(Check));

    private static void Check(GraphQLField field, ValidationContext context)
    {
        if (context.TypeInfo.GetFieldDef() is null && context.TypeInfo.GetParentType()?.GetNamedType() is IComplexGraphType owner)
        {
            var meant = NearestName.Find(field.Name.StringValue, [.. owner.Fields.Select(known => known.Name)]);
            context.ReportError(new FieldsOnCorrectTypeError(context, field, owner, [], meant is null ? [] : [meant]));
        }
        if (context.TypeInfo.GetLastType() is not { } type || type.GetNamedType() is StoredScalar { HasParts: true }) return;
        if (type.IsLeafType() && field.SelectionSet is { } selection) context.ReportError(new ScalarLeafsError(context, selection, field, type));
        else if (!type.IsLeafType() && field.SelectionSet is null) context.ReportError(new ScalarLeafsError(context, field, type));
    }
}
