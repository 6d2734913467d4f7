using System.Linq.Expressions;
using System.Reflection;

namespace Harper.Client;

/// <summary>Puts what earlier operators have made in the place of a lambda's parameter, so that every expression of a query speaks of the record.</summary>
internal sealed class Inliner(ParameterExpression parameter, Expression argument) : ExpressionVisitor
{
    public static Expression Apply(LambdaExpression lambda, Expression argument) => new Inliner(lambda.Parameters[0], argument).Visit(lambda.Body);

    protected override Expression VisitParameter(ParameterExpression node) => node != parameter ? node
        : argument.Type.IsValueType && argument.Type != node.Type ? Expression.Convert(argument, node.Type) : argument;

    protected override Expression VisitMember(MemberExpression node) =>
        Visit(node.Expression) is var owner && PartOf(owner, node.Member) is { } part && node.Type.IsAssignableFrom(part.Type) ? part : node.Update(owner);

    private static Expression? PartOf(Expression? owner, MemberInfo member) => owner switch
    {
        NodeGroup group when member.Name == "Key" => group.Key,
        NewExpression { Members: { } members } made => made.Arguments.Where((_, place) => members[place].Name == member.Name).FirstOrDefault(),
        not (NewExpression or MemberInitExpression) => null,
        _ when !Members.IsPlain(member, owner.Type) => null,
        MemberInitExpression made when !made.Bindings.All(binding => Members.IsPlain(binding.Member, made.Type)) => null,
        NewExpression { Constructor: { } constructor } made when Members.Keeps(constructor, member.Name) =>
            made.Arguments.Where((_, place) => constructor.GetParameters()[place].Name == member.Name).FirstOrDefault(),
        MemberInitExpression made => made.Bindings.FirstOrDefault(binding => binding.Member.Name == member.Name) is { } set
            ? (set as MemberAssignment)?.Expression : PartOf(made.NewExpression, member),
        _ => null,
    };
}
