using Harper.Core.Operations;
using Harper.Core.Schema;
using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Postgres;

/// <summary>Resolves the names in a body with RETURN or BEGIN ATOMIC when it is created, so that it ignores the caller's search path.</summary>
internal static class StandardBodies
{
    public static RoutineDeclaration Bound(RoutineDeclaration routine, SchemaDraft draft)
    {
        var (catalog, constants, statements) = (draft.Catalog, new BoundConstants(draft.Lowering.Context), SqlBody.StatementsOf(routine));
        if (!statements.TrueForAll(one => one is PgStatement.Read { IsCall: false } or PgStatement.Write))
            throw PgError.NotServed("a utility statement in an unquoted function body");
        var columns = SqlBody.Check(RoutineLookup.Of(catalog, draft.Database, routine), draft.Lowering.Context, constants);
        routine = routine with { Body = constants.WrittenInto(routine.Body), Columns = columns };
        var (text, paths) = (new StoredText(routine.Body), RelationPaths(routine));
        var relations = paths.Select(catalog.Find).OfType<PgRelation>().Where(one => one is not CatalogTable).ToList();
        if (relations.Exists(one => one.Home.Database != draft.Database)) throw SchemaDraft.TwoDatabases();
        var tables =
            from token in text.Tokens
            where token.Kind is TokenKind.Word or TokenKind.QuotedName && paths.Exists(path => path is [var name] && name.Value == token.Value)
            let relation = catalog.Find([new PgName(token.Value, token.Kind == TokenKind.QuotedName)])
            where relation is not (null or CatalogTable) && IsRelation(token)
            select (token.At, token.At, Qualifier(relation.Home));
        var types =
            from cast in text.Casts
            let type = cast.Path.Length == 1 && PgType.Find(cast.Last.Value) is null ? catalog.FindType(cast.Path) : null
            where type is not null
            select (cast.At, cast.At, Qualifier(catalog.HomeOf(type.Database!, type.Name)));
        var castTargets = text.Casts.Select(cast => catalog.FindType(cast.Path)).Where(type => type?.Database == draft.Database);
        return routine with
        {
            Body = text.Replaced(tables.Concat(types)),
            Relations = [.. relations.Select(one => one.StoredName).Union(castTargets.Select(type => type!.Name))],
        };

        string Qualifier(PgHome home) => PgNames.Quoted(home.Schema == catalog.Public ? PgCatalog.PublicName : home.Schema) + ".";

        // A column or an alias may have the name of a table, and only the parser can tell them apart.
        bool IsRelation(SqlToken token)
        {
            draft.Lowering.Context.Host.CheckDeadline();
            try
            {
                var qualified = RelationPaths(routine with { Body = routine.Body.Insert(token.At, " s.") });
                return qualified.Count == paths.Count && qualified.Count(path => path.Length == 1) < paths.Count(path => path.Length == 1);
            }
            catch (OperationError)
            {
                return false;
            }
        }
    }

    public static void RefuseRename(DatabaseSchema schema, string relation)
    {
        if (schema.Routines.FirstOrDefault(routine => routine.Relations.Contains(relation)) is { } user)
            throw PgError.NotServed($"renaming what the unquoted body of {user.Name} uses", $"drop the {user.Kind}, and create it again afterwards");
    }

    private static List<PgName[]> RelationPaths(RoutineDeclaration routine) =>
    [
        .. from statement in SqlBody.StatementsOf(routine)
           from path in statement.Tables
           where path is not [var name] || !statement.CommonNames.Contains(name.Value)
           select path,
    ];
}
