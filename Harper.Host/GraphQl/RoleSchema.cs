using GraphQL;
using GraphQL.Conversion;
using GraphQL.Resolvers;
using GraphQL.Types;
using Harper.Actors.Resources;
using Harper.Core.Search;

namespace Harper.Host.GraphQl;

/// <summary>Makes the schema that a role sees: a field for each exported table that it may read. The schema keeps nothing of the caller.</summary>
internal static class RoleSchema
{
    public static ISchema Of(IEnumerable<IResource> resources, IQueryScope caller)
    {
        var (query, names, typeNames) = (new ObjectGraphType { Name = "Query" }, new Names(), new Names(RecordTypes.Reserved));
        var (records, arguments) = (new RecordTypes(caller, typeNames), new ArgumentTypes(typeNames));
        foreach (var resource in resources.OrderBy(one => one.Path, StringComparer.Ordinal))
        {
            if (resource.ShownTable is not var (database, name) || caller.Find(database, name) is not { } table) continue;
            var (type, key) = (records.Of(database, table), table.PrimaryKey);
            records.Complete();
            query.AddField(new FieldType
            {
                Name = names.Take(resource.Path.Length > 0 ? resource.Path : name.Value),
                Description = $"Searches {database}.{name}.",
                ResolvedType = new ListGraphType(new NonNullGraphType(type)),
                Arguments = arguments.Of(type),
                Resolver = new FuncFieldResolver<object?>(async context => StoredValues.Of(
                    await ((QueryRun)context.UserContext).SearchAsync(resource, new SearchMaker(key).Of(context), context.CancellationToken)
                        .ConfigureAwait(false),
                    context.FieldDefinition.ResolvedType!, context)),
            });
            arguments.Complete();
        }

        // GraphQL allows no type without fields.
        if (query.Fields.Count == 0)
        {
            var none = new FuncFieldResolver<object?>(_ => true);
            query.AddField(new FieldType { Name = "_empty", Description = "No table may be read.", ResolvedType = Scalars.Truth, Resolver = none });
        }
        var schema = new GraphQL.Types.Schema { Query = query, NameConverter = DefaultNameConverter.Instance };
        // Tools ask for the newer parts of introspection too.
        schema.Features.DeprecationOfInputValues = schema.Features.RepeatableDirectives = true;
        schema.Initialize();
        Introspection.Complete(schema);
        return schema;
    }
}
