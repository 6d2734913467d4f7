using Harper.Core.Sql.Functions;
using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Postgres;

/// <summary>Lowers <c>matches</c>, <c>matches_all</c> and <c>matches_prefix</c> to the engine's own functions, which indexes of words serve.</summary>
internal sealed class WordLowering(PgScope scope)
{
    public static bool Takes(PgTerm.Function call) => call.Arguments.Length > 1 && WordFunctions.Has(call.Name.ToUpperInvariant());

    public Typed Lower(PgTerm.Function call)
    {
        var values = call.Arguments[..^1].SelectMany(term => SourcesOf(term) ?? [scope.Lower(term)]).Select(AsStored).ToList();
        return Typed.Test(call.At, call.Name.ToUpperInvariant(), [.. values, scope.Statement.Convert(scope.Lower(call.Arguments[^1]), PgType.Text)]);
    }

    /// <summary>The columns behind a FullText field; null: the term names none.</summary>
    private List<Typed>? SourcesOf(PgTerm term)
    {
        if (term is not PgTerm.Named { Path: [.. var table, var name] }) return null;
        var tables = table is [] ? scope.Names.Tables.ConvertAll(one => one.Columns) : [scope.ColumnsOf(table, term.At)];
        var found = tables.Select(columns => columns.FindAll(column => name.Among(column.FullTextFields, field => field) is not []))
            .Where(sources => sources.Count > 0).ToList();
        if (found is not [var only, ..]) return null;
        if (found.Count > 1 || tables.Exists(columns => !columns.Contains(only[0]) && name.Among(columns, column => column.Name) is not []))
            throw PgError.Of("42702", $"column reference \"{name}\" is ambiguous", term.At);
        scope.OnUse?.Invoke();
        return only.ConvertAll(column => column.Use(term.At));
    }

    /// <summary>The engine finds the words of any stored value, so a column needs no conversion. Other JSON is a text here, and is parsed.</summary>
    private Typed AsStored(Typed value) => value switch
    {
        { Origin: not null, Value: Call { Arguments: [Column stored] } } => value with { Value = stored },
        { Type.Form: PgForm.Json } => scope.Statement.Map("parse", value, value.Type, SqlCodec.Parsed),
        _ => value.Type == PgType.Unknown ? scope.Statement.Convert(value, PgType.Text) : value,
    };
}
