using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Postgres;

/// <summary>
/// The collation of an expression. All collations sort by code point. They differ in which characters are letters: <c>C</c>, <c>POSIX</c> and
/// <c>ucs_basic</c> know only those of ASCII.
/// </summary>
/// <param name="IsExplicit">It comes from a COLLATE clause, which overrides the collations of columns.</param>
internal sealed record Collation(string Name, bool IsExplicit)
{
    public const string Default = "default";

    /// <summary>Ends the name of a function's variant for the ASCII collations.</summary>
    public const string AsciiSuffix = "/C";

    public static readonly (string Name, int Oid)[] All = [(Default, 100), ("C", 950), ("POSIX", 951), ("ucs_basic", 962)];

    public static bool AppliesTo(PgType type) => (type.Element ?? type).Category is 'S' or 'X';

    /// <summary>Returns null for the default, which gives way to any other collation.</summary>
    public static Collation? Implicit(string? name) => name is null or Default ? null : new(name, IsExplicit: false);

    /// <summary>A schema that has no collations stays in the name, for <see cref="Require"/> to reject.</summary>
    public static string NameOf(PgName[] path, int at)
    {
        var name = path[^1].Value;
        if (!Array.Exists(All, known => known.Name == name))
            throw PgError.NotServed($"COLLATE \"{SqlText.Short(name)}\"", "strings sort by code point, so use \"C\" or \"default\"", at);
        return path is [_] or [.., { Value: PgCatalog.Own or Schema.DeclaredExpression.CollationSchema }, _] ? name : $"{path[^2].Value}.{name}";
    }

    public static void Require(string name, PgType type, PgCatalog catalog, int at)
    {
        if (name.LastIndexOf('.') is >= 0 and var dot)
        {
            // This fails if the schema does not exist.
            _ = catalog.OidOf(PgNames.Quoted(name[..dot]), PgType.Regnamespace);
            throw PgError.Of("42704", $"collation \"{SqlText.Short(name)}\" for encoding \"UTF8\" does not exist", at);
        }

        if (!AppliesTo(type)) throw PgError.Mismatch($"collations are not supported by type {type}", at);
    }

    public static Collation? Of(ReadOnlySpan<Typed> inputs)
    {
        Collation? result = null;
        foreach (var input in inputs)
        {
            if (input.Collation is not { } next) continue;
            if (result is { IsExplicit: true } && next.IsExplicit && result != next)
                throw PgError.Of("42P21", $"collation mismatch between explicit collations \"{result.Name}\" and \"{next.Name}\"", input.At);
            if (result is null || next.IsExplicit) result = next;
        }

        return result;
    }

    /// <summary>The name of the variant of a function that the collation of its arguments selects.</summary>
    public static string VariantOf(string function, Typed[] arguments) =>
        Of(arguments) is { Name: not Default } && PgFunction.Named(function + AsciiSuffix).Any() ? function + AsciiSuffix : function;

    /// <summary>Gives each column of VALUES or of a set operation the collation of its inputs.</summary>
    public static Lowered OfColumns(Lowered result, List<List<Typed>> rows) => result with
    {
        Columns = [.. result.Columns.Select((column, index) => column with { Value = column.Value.CollatedAs([.. rows.Select(row => row[index])]) })],
    };
}
