using System.Text.RegularExpressions;
using Harper.Core.Operations;
using Harper.Core.Sql.Planning;
using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Postgres;

/// <summary>
/// The database of a connection has two names as a schema: its own, and <c>public</c>. Rows for both would show each table twice, so this finds out which
/// name a statement asks for, and the catalog's rows then hold that one. No expression is changed.
/// </summary>
/// <remarks>
/// A condition on a schema is tried with both names and with a stranger's. <c>upper(nspname) LIKE 'PUB%'</c> holds only for <c>public</c>, so it asks for that
/// name, and <c>nspname &lt;&gt; 'pg_catalog'</c> asks for none. What cannot be tried, such as <c>nspname IN (SELECT 'public')</c>, is judged by its texts.
/// </remarks>
/// <param name="readsStored">The statement reads a stored table too.</param>
internal sealed partial class SchemaNaming(PgLowering statement, bool readsStored)
{
    private const string Stranger = "-";

    private readonly PgCatalog _catalog = statement.Context.Catalog;
    private readonly string _own = statement.Context.Settings.Database;
    private readonly HashSet<string> _catalogAliases = [];
    private readonly Dictionary<(string Alias, string? Name), Content> _contents = [];
    private Evidence _evidence;

    [Flags]
    private enum Names
    {
        None = 0,
        Own = 1,
        Public = 2,
        Both = Own | Public,
    }

    /// <summary>What a column holds. A derived text comes from a sub-select or a function, so it may be the name of a schema.</summary>
    private enum Content { Other, SchemaName, SchemaOid, DerivedText, OtherText }

    public bool ReadsStored => readsStored;

    public void AddCatalogTable(string alias) => _catalogAliases.Add(alias);

    /// <summary>Lowers a term. What is found out about a whole condition replaces what its parts have suggested.</summary>
    public Typed Watch(PgTerm term, Func<Typed> lower)
    {
        (var before, _evidence) = (_evidence, default);
        try
        {
            var lowered = lower();
            Note(term, lowered);
            return lowered;
        }
        finally
        {
            _evidence = new(before.Tested | _evidence.Tested, before.Mentioned | _evidence.Mentioned, before.JoinsStored || _evidence.JoinsStored);
            _catalog.ListedAs = Chosen();
        }
    }

    /// <summary>A text has the name as a word, or its beginning as a pattern would: <c>{x,PUBLIC}</c> and <c>pub%</c>, but not <c>publisher</c>.</summary>
    private static bool Mentions(object? value, string name) => value switch
    {
        string text => text.Equals(name, StringComparison.OrdinalIgnoreCase)
            || Word().Matches(text).Any(word => name.StartsWith(word.Value, StringComparison.OrdinalIgnoreCase)),
        object?[] items => Array.Exists(items, item => Mentions(item, name)),
        _ => false,
    };

    private static bool IsColumn(Expression part) => part is Column || (part is Call call && Nesting.DeferredErrors.IsRaise(call));

    private static (string Alias, string? Name) KeyOf(Column column) => (column.Table[0], column.Name);

    [GeneratedRegex(@"\w{3,}")]
    private static partial Regex Word();

    private string[] Chosen() => _evidence switch
    {
        { Tested: Names.Public } => [PgCatalog.PublicName],
        { Tested: Names.Own } => [_own],
        { Tested: Names.Both } or { JoinsStored: true } => [_own, PgCatalog.PublicName],
        { Mentioned: Names.Public or Names.Both } => [PgCatalog.PublicName],
        { Mentioned: Names.Own } => [_own],
        _ => [_catalog.UsualName],
    };

    private void Note(PgTerm term, Typed lowered)
    {
        if (lowered.Value is Literal { Value: var value })
        {
            if (term is not (PgTerm.Constant or PgTerm.Parameter or PgTerm.Operator)) return;
            var names = (Mentions(value, _own) ? Names.Own : Names.None) | (Mentions(value, PgCatalog.PublicName) ? Names.Public : Names.None);
            _evidence = _evidence with { Mentioned = _evidence.Mentioned | names };
        }
        else if (term is PgTerm.Named)
        {
            if (lowered.Value.Parts().OfType<Column>().ToList() is [var column]) _contents[KeyOf(column)] = ContentOf(column, lowered);
        }
        else if (lowered.Type == PgType.Bool && !lowered.IsVolatile)
        {
            NoteCondition(term, lowered.Value);
        }
    }

    private Content ContentOf(Column column, Typed value) => (_catalogAliases.Contains(column.Table[0]), value.Type.Category == 'S') switch
    {
        (true, true) => CatalogTable.NamesSchema(column.Name) ? Content.SchemaName : Content.OtherText,
        (true, false) when column.Name?.EndsWith("namespace", StringComparison.Ordinal) == true => Content.SchemaOid,
        (false, true) => value.Origin is null ? Content.DerivedText : Content.OtherText,
        _ => Content.Other,
    };

    private void NoteCondition(PgTerm term, Expression condition)
    {
        var columns = condition.Parts().OfType<Column>().Select(KeyOf).Distinct().ToList();
        var hasSubSelect = condition.Parts().Any(part => part is Call { Detail: not null });
        if (columns is [var only] && !hasSubSelect)
        {
            _evidence = _contents.GetValueOrDefault(only) switch
            {
                Content.SchemaName when Tried(condition, name => name) is { } names => new(names, Names.None, false),
                Content.SchemaOid when Tried(condition, _ => (double)PgCatalog.OidOf(_own)) is { } names => _evidence with { Tested = names },
                Content.DerivedText when Tried(condition, name => name) is { } names => new(Names.None, names, false),
                Content.OtherText => default,
                _ => _evidence,
            };
        }
        else if (term is PgTerm.Operator { Sign: "not" })
        {
            // With both names, NOT IN would let each table through twice.
            _evidence = _evidence with { JoinsStored = false };
        }
        else if (readsStored && term is PgTerm.Operator { Sign: "=" } or PgTerm.Quantified { Sign: "=" }
            && columns.Exists(column => _contents.GetValueOrDefault(column) == Content.SchemaName)
            && (hasSubSelect || columns.Exists(column => !_catalogAliases.Contains(column.Alias))))
        {
            _evidence = _evidence with { JoinsStored = true };
        }
    }

    /// <summary>The name that a condition on one column treats unlike all others; null: it cannot be computed beforehand.</summary>
    /// <param name="valueOf">Gives the value of that column for a name.</param>
    private Names? Tried(Expression condition, Func<string, object> valueOf)
    {
        try
        {
            var (ofOwn, ofPublic) = (ResultFor(_own), ResultFor(PgCatalog.PublicName));
            return ofOwn == ofPublic ? Names.None : ResultFor(Stranger) == ofOwn ? Names.Public : Names.Own;
        }
        catch (OperationError)
        {
            return null;
        }

        bool? ResultFor(string name)
        {
            _catalog.ListedAs = [name];
            var constant = condition.Replace(part => IsColumn(part) ? new Literal(part.At, valueOf(name)) : null);
            return SqlValue.Truth(new Formulas(statement.Run).Of(constant)([]));
        }
    }

    /// <param name="Tested">The names that conditions single out.</param>
    /// <param name="Mentioned">The names in texts that may reach such a condition.</param>
    /// <param name="JoinsStored">A schema must equal a stored value, which may be either name.</param>
    private readonly record struct Evidence(Names Tested, Names Mentioned, bool JoinsStored);
}
