using Harper.Core.Schema;
using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Postgres;

/// <summary>
/// A view that reads a whole row, as in <c>to_jsonb(t)</c>, shows the current column names of its table. So a rename cannot
/// be hidden from it behind a subquery, as it is from other views.
/// </summary>
internal static class WholeRowViews
{
    /// <summary>Whether the star at this index is that of <c>f(t.*)</c>, which is not expanded.</summary>
    public static bool IsWholeRow(IReadOnlyList<SqlToken> tokens, int star) => star >= 4 && star + 1 < tokens.Count
        && tokens[star - 1].Is(".") && tokens[star - 3].Is("(") && tokens[star + 1].Is(")") && !tokens[star - 4].Is("row");

    /// <summary>Renames each reference to the column. It refuses if any other name could change its meaning.</summary>
    public static string WithRenamedColumn(ViewDeclaration view, List<RelationUse> uses, string old, string to)
    {
        var text = new StoredText(view.Query);
        List<(int At, int End, string With)> references =
        [
            .. from use in uses
               from reference in use.References
               where reference.Column == old && !use.WholeRows.Contains(reference.At)
               let table = use.Written.Alias ?? use.Written.Path[^1].Value
               select (reference.At, text.EndOfPath(reference.At), $"{PgNames.Quoted(table)}.{PgNames.Quoted(to)}"),
        ];
        var names = text.Tokens.Where(token => token.Kind != TokenKind.Text && (token.Value == old || token.Value == to)).ToList();
        var hasSubquery = text.Tokens.Count(token => token.Is("select")) > 1;
        var isSafe = references.TrueForAll(reference => names.Exists(name => name.End == reference.End))
            && names.TrueForAll(name => references.Exists(reference => reference.End == name.End) ? !IsInnerOutput(name) : IsUnaffected(name))
            && uses.TrueForAll(use => use.Written.Columns is []) && !text.Tokens.Any(token => token.Is("natural"));
        return isSafe ? text.Replaced(references) : throw PgError.NotServed(
            $"renaming column \"{old}\" while view \"{view.Name}\" reads whole rows in this way", "drop the view, and create it again afterwards");

        bool IsUnaffected(SqlToken name) => !hasSubquery && text.Before(name.At).Value is "." or "as";

        bool IsInnerOutput(SqlToken name) => hasSubquery && text.Tokens.FirstOrDefault(token => token.At >= name.End).Value is "," or "from";
    }
}
