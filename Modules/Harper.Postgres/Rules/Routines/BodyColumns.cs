using Harper.Core.Operations;
using Harper.Core.Schema;

namespace Harper.Core.Sql.Postgres;

/// <summary>Keeps the meaning of a body with RETURN or BEGIN ATOMIC, which is stored as text, while the columns of its tables change.</summary>
internal static class BodyColumns
{
    /// <summary>Beside these tokens, a star is neither a multiplication nor part of <c>count(*)</c>.</summary>
    private static readonly string[] BeforeStar = ["select", "returning", ",", "."], AfterStar = ["from", ","];

    public static IEnumerable<RoutineDeclaration> Users(DatabaseSchema schema, string table, string column) =>
        UsersOf(schema, table).Where(routine => routine.Columns?.Contains(new RoutineColumn(table, column)) != false);

    public static void CheckRename(DatabaseSchema schema, string relation, string old, string to)
    {
        var users = schema.View(relation) is null ? Users(schema, relation, old) : UsersOf(schema, relation);
        if (users.FirstOrDefault() is { } user) throw Refusal($"renaming column \"{old}\"", user);
        CheckNewName(schema, relation, to);
    }

    /// <summary>A new column would take an unqualified name from a parameter or from another table's column, and would widen a <c>*</c>.</summary>
    public static void CheckNewName(DatabaseSchema schema, string relation, string column)
    {
        foreach (var routine in UsersOf(schema, relation))
        {
            var tokens = new StoredText(routine.Body).Tokens;
            if (Enumerable.Range(1, tokens.Count - 1).Any(place => tokens[place].Is("natural") || SelectsAll(place) || IsBareName(place)))
                throw Refusal($"a new column name \"{column}\"", routine);

            bool SelectsAll(int place) => tokens[place].Is("table") || (tokens[place].Is("*")
                && (BeforeStar.Any(tokens[place - 1].Is) || (place + 1 < tokens.Count && AfterStar.Any(tokens[place + 1].Is))));

            bool IsBareName(int place) => tokens[place] is { Kind: Syntax.TokenKind.Word or Syntax.TokenKind.QuotedName } token && token.Value == column
                && !tokens[place - 1].Is(".") && !(place + 1 < tokens.Count && (tokens[place + 1].Is("(") || tokens[place + 1].Is(".")));
        }
    }

    private static IEnumerable<RoutineDeclaration> UsersOf(DatabaseSchema schema, string relation) =>
        schema.Routines.Where(routine => routine.Relations.Contains(relation));

    private static OperationError Refusal(string change, RoutineDeclaration routine) => PgError.NotServed(
        $"{change} that could change the unquoted body of {routine.Name}", $"drop the {routine.Kind}, and create it again afterwards");
}
