using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using Harper.Core.Operations;
using Harper.Core.Postgres;
using Harper.Core.Schema;
using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Postgres;

/// <summary>Parses and checks the body of a routine in SQL. Its input parameters are the parameters of each statement.</summary>
internal sealed class SqlBody(RoutineDeclaration routine) : IVariableResolver
{
    private static readonly ConditionalWeakTable<RoutineDeclaration, List<PgStatement>> Parsed = [];

    private readonly List<string> _names = [.. routine.Inputs.Select(input => input.Name)];

    public VariableConflict Conflict => VariableConflict.UseColumn;

    public static List<PgStatement> StatementsOf(RoutineDeclaration routine) => Parsed.GetValue(routine, static one => new SqlBody(one).Parse());

    public static PgType[] InputTypesOf(BoundRoutine routine) =>
        [.. routine.Types.Where((_, index) => routine.Declaration.Parameters[index].IsInput).Select(type => type.Base)];

    /// <summary>Binds the statements as far as that is possible before a call, and checks the result of the last one.</summary>
    /// <returns>The columns that the statements use, or null if not all of them could be bound.</returns>
    public static ImmutableArray<RoutineColumn>? Check(PgRoutine routine, PgContext context, BoundConstants? constants = null)
    {
        var (declared, catalog, statements) = (routine.Declared, context.Catalog, StatementsOf(routine.Declared));
        var isRecursive = statements.SelectMany(one => one.Calls).Any(call => call.Path?[^1].Value == routine.Name);
        if (declared.Parameters.Any(parameter => parameter.Type.IsPolymorphic()) || (isRecursive && !declared.HasStandardBody)) return null;
        var bound = RoutineTypes.Bind(routine.Home.Database, declared, type => routine.TypeOf(type, catalog));
        PgField[]? columns = null;
        List<RoutineColumn> used = [];
        foreach (var statement in statements)
        {
            // The types of other tables depend on their rows.
            if (statement is PgStatement.Show or PgStatement.Explain
                || ViewLowering.RelationsOf(statement, catalog).Exists(one => one.Relation is PgTable { Definition.Declaration: null }))
                return null;
            var run = new SqlRun(context.Host, new SqlText(declared.Body), 0) { IsTyped = true, Session = context };
            var lowering = new PgLowering(context, run, InputTypesOf(bound), values: null) { OnlySets = PgLowering.SetsAlone(statement), UsedColumns = used };
            columns = statement is PgStatement.Read or PgStatement.Write
                ? lowering.Collecting(constants, () => new BoundStatement(statement, lowering, placeholders: null).Columns) : null;
        }

        if (bound.Result != PgType.Void && bound.Result != PgType.Record) _ = ResultOf(bound, columns, context);
        return [.. used.Distinct()];
    }

    /// <summary>Returns the conversion from a row of the last statement to the routine's result.</summary>
    public static Func<object?[], object?> ResultOf(BoundRoutine routine, PgField[]? columns, PgContext context)
    {
        var (result, fields) = (routine.Result, routine.Result.Fields);
        if (columns is null) throw Mismatch(routine, "The last statement returns no rows.");
        if (columns is [var only] && !routine.Declaration.IsProcedure && IsAssignable(only.Type, result))
            return row => PgCasts.Assign(row[0], only.Type, result, context);
        if (columns.Length != fields.Length || !columns.Zip(fields).All(pair => IsAssignable(pair.First.Type, pair.Second.Type)))
            throw Mismatch(routine, $"The last statement returns {string.Join(", ", columns.Select(column => column.Type))}.");
        return row => fields
            .Select((one, index) => RowCasts.Sized(PgCasts.Assign(row[index], columns[index].Type, one.Type, context), result, index)).ToArray();
    }

    public PgTerm? Find(int at, PgName[] path, bool isRow)
    {
        var isQualified = path.Length > 1 && path[0].Value == SchemaIndex.LastPartOf(routine.Name) && _names.Contains(path[1].Value);
        var rest = isQualified ? path[1..] : path;
        if (_names.IndexOf(rest[0].Value) is not (>= 0 and var index) || rest.Length > 2) return null;
        var parameter = new PgTerm.Parameter(at, index + 1);
        return rest is [_, var member] ? new PgTerm.Member(at, parameter, member) : parameter;
    }

    private static bool IsAssignable(PgType from, PgType to) => PgCasts.PlaceOf(from.Base, to.Base) <= CastPlace.Assignment;

    private static OperationError Mismatch(BoundRoutine routine, string detail) => PgDiagnostics.Error(
        "42P13", $"return type mismatch in function declared to return {routine.Result}", new SqlDiagnostics { Detail = detail });

    private List<PgStatement> Parse()
    {
        var (tokens, all) = (new PgTokens(routine.Body) { Variables = this }, new List<PgStatement>());
        var isAtomic = routine.HasStandardBody && tokens.Take("begin", "atomic");
        while (tokens.Current.Kind != TokenKind.End && !(isAtomic && tokens.Is("end")))
        {
            if (tokens.Take(";")) continue;
            var parser = new PgParser(tokens, routine.Body);
            all.Add(routine.HasStandardBody && tokens.Take("return")
                ? parser.Query(queries => new PgQuery.Select(tokens.At, [new PgItem(queries.Terms.Parse())], null)) : parser.Next());
            if (!tokens.IsAtEnd) throw tokens.Unexpected();
        }

        return all;
    }
}
