using Harper.Core.Operations;
using Harper.Core.Sql.Syntax;
using static Harper.Core.Sql.Postgres.PgDefinition;

namespace Harper.Core.Sql.Postgres;

/// <summary>Parses the statements that create, alter and drop. <see cref="PgTableParser"/> reads what stands within a table.</summary>
internal sealed class PgDefinitionParser(PgTokens tokens, PgQueryParser queries)
{
    /// <summary>The words that stand between the verb and the last word of a kind, as in CREATE OR REPLACE TRUSTED LANGUAGE.</summary>
    private static readonly string[] Qualifiers =
    [
        "or", "replace", "global", "local", "temp", "temporary", "unlogged", "unique", "materialized", "recursive", "foreign", "data", "default", "event",
        "constraint", "text", "search", "access", "large", "trusted", "procedural",
    ];

    private static readonly string[] Absent = ["extension"];

    private readonly PgTableParser _tables = new(tokens, queries.Terms);
    private readonly PgSequenceParser _sequences = new(tokens);
    private readonly int _start = tokens.Place;
    private bool _isTemporary;

    private UserTypeParser Types => new(tokens, _tables, queries.Terms);

    public static bool IsAt(PgTokens tokens) =>
        tokens.IsAny("create", "alter", "drop", "truncate", "comment", "vacuum", "analyze", "analyse", "reindex", "checkpoint", "refresh");

    public PgDefinition Parse() => ParseElsewhere() ?? tokens.Take().Value switch
    {
        "create" => Creation(),
        "alter" => Alteration(),
        "drop" => DroppingOfAbsent() ?? (PgDefinition)Dropping(),
        "truncate" => Truncation(),
        "refresh" => MaterializedViewDefinition.ParseRefresh(tokens),
        "comment" => Commenting(),
        "vacuum" => Maintenance("VACUUM"),
        "reindex" => Reindexing(),
        "checkpoint" => new Maintain("CHECKPOINT", []),
        _ => Maintenance("ANALYZE"),
    };

    private PgDefinition? ParseElsewhere() =>
        PgExtensionParser.Parse(tokens) ?? PolicyParser.Parse(tokens, queries.Terms) ?? new TriggerParser(tokens, queries.Terms).Parse()
        ?? new PublicationParser(tokens, _tables).Parse();

    /// <summary>Names the statement up to its kind of object, such as CREATE OR REPLACE FUNCTION.</summary>
    private OperationError Refused()
    {
        if (tokens.IsAtEnd) return tokens.Unexpected();
        tokens.Place = _start;
        var last = tokens.Is("comment") ? 2 : 1;
        while (last < 5 && Qualifiers.Contains(tokens[last].Value)) last++;
        var words = Enumerable.Range(0, last + 1).Select(ahead => SqlText.Short(tokens[ahead].Value));
        var remedy = tokens[last].Value is "role" or "user" or "group" or "privileges" ? "use the node's own users and roles" : null;
        return PgError.NotServed(string.Join(' ', words).TrimEnd().ToUpperInvariant(), remedy, tokens.At);
    }

    private PgKind Kind() => tokens.TakeAny("table", "index", "sequence", "type", "domain", "view", "schema", "database") is { } word
        ? Enum.Parse<PgKind>(word, ignoreCase: true) : tokens.Take("materialized", "view") ? PgKind.MaterializedView : throw Refused();

    private PgDefinition Creation()
    {
        var replaces = tokens.Take("or", "replace");
        var hasScope = tokens.TakeAny("global", "local") is not null;
        _isTemporary = tokens.TakeAny("temp", "temporary") is not null;
        if (_isTemporary ? !tokens.IsAny("table", "view", "sequence") : hasScope) throw Refused();
        if (replaces) return tokens.Take("view") ? View(replaces: true) : throw Refused();
        if (tokens.Take("unique", "index")) return Index(isUnique: true);

        // An unlogged table promises less than any table here keeps.
        tokens.Take("unlogged");
        var kind = Kind();
        if (kind == PgKind.Index) return Index(isUnique: false);
        if (kind == PgKind.MaterializedView) return MaterializedViewDefinition.ParseCreate(tokens, queries, TableOptions);
        var isConditional = kind is PgKind.Table or PgKind.Sequence or PgKind.Schema && tokens.Take("if", "not", "exists");
        PgDefinition created = kind switch
        {
            PgKind.Table => Table(NewPath()),
            PgKind.Sequence => new CreateSequence(NewPath(), SequenceOptions()),
            PgKind.Type => Enumeration(tokens.ObjectPath()),
            PgKind.Domain => Types.Domain(),
            PgKind.View => View(replaces: false),
            PgKind.Schema => Schema(),
            _ => Database(tokens.Name().Value),
        };
        return created with { IsConditional = isConditional };
    }

    private PgName[] NewPath() => _isTemporary ? TemporaryDefinitions.PathOf(tokens.ObjectPath()) : tokens.ObjectPath();

    private PgDefinition Table(PgName[] name)
    {
        tokens.Refuse("partition of");
        tokens.Refuse("of", name: "a table of a composite type");
        var namesOnly = !tokens.Is("(") || tokens[2].Is(",") || tokens[2].Is(")");
        if (!namesOnly || tokens.Is("(", ")")) return new CreateTable(name, _tables.Parts(), TableOptions());
        var (columns, options) = (tokens.Names(), TableOptions());
        tokens.Expect("as").Refuse("execute", name: "CREATE TABLE AS EXECUTE");
        var (query, isEmpty) = (queries.Parse(), tokens.Take("with", "no", "data"));
        if (!isEmpty) tokens.Take("with", "data");
        return new CreateTableAs(name, columns, options, query, HasData: !isEmpty);
    }

    private List<PgOption> TableOptions()
    {
        tokens.Refuse("inherits");
        tokens.Refuse("partition by");
        if (!tokens.Take("using", "heap")) tokens.Refuse("using", name: "a table with an access method");
        tokens.Take("without", "oids");
        var options = _tables.Storage();
        return tokens.Take("on", "commit") ? [.. options, TemporaryDefinitions.ParseOnCommit(tokens)] : options;
    }

    private CreateIndex Index(bool isUnique)
    {
        var (isConcurrent, isConditional) = (tokens.Take("concurrently"), tokens.Take("if", "not", "exists"));
        var name = tokens.Is("on") && !isConditional ? null : tokens.Name().Value;
        tokens.Expect("on").Take("only");
        var (table, method) = (tokens.ObjectPath(), tokens.Take("using") ? tokens.Name().Value : "btree");
        var index = new CreateIndex(name, table, isUnique, tokens.Enclosed(IndexPart))
        {
            IsConcurrent = isConcurrent,
            IsConditional = isConditional,
            Method = method,
            Included = _tables.Included(),
            AreNullsEqual = _tables.AreNullsEqual(),
        };
        PgTableParser.CheckIndexOptions(_tables.Storage());
        return index with { Where = tokens.Take("where") ? tokens.Expression(queries.Terms.Parse) : null };
    }

    private PgIndexPart IndexPart()
    {
        var value = tokens.Is("(") ? tokens.Expect("(").Before(")", tokens.Expression(queries.Terms.Parse)) : tokens.Expression(queries.Terms.Operand);
        var whole = _tables.Collation() is { } collation
            ? new PgTerm.Operator(value.At, "collate", value.Term, new PgTerm.Constant(value.At, collation, PgType.Text))
            : value.Term;

        // Every collation has the same order, so a column with one is indexed as the plain column.
        value = value with { Term = value.Term.WithoutCollation() };
        var operators = tokens.IsAtName && !tokens.Is("nulls") ? tokens.Path()[^1].Value : null;
        var isDescending = tokens.TakeAny("asc", "desc") == "desc";
        return new PgIndexPart(value, operators, isDescending, tokens.Take("nulls", "first") || (!tokens.Take("nulls", "last") && isDescending))
        {
            Collated = ReferenceEquals(whole, value.Term) ? null : whole,
        };
    }

    private PgSequenceOptions SequenceOptions() =>
        _sequences.Options() is { Name: null } options ? options : throw PgError.Syntax("invalid sequence option SEQUENCE NAME");

    private PgDefinition Enumeration(PgName[] name)
    {
        if (tokens.Is("as", "(")) return Types.Composite(name);
        if (!tokens.Take("as", "enum")) throw PgError.NotServed("CREATE TYPE of a range, base or shell type", at: tokens.At);
        return new CreateEnum(name, tokens.Take("(", ")") ? [] : tokens.Enclosed(tokens.Text));
    }

    private CreateView View(bool replaces)
    {
        var (name, columns) = (NewPath(), tokens.Names());
        var options = _tables.Storage();
        if (options.Find(option => option.Name is not ("security_barrier" or "security_invoker")) is { } other)
            throw PgError.NotServed($"a view with {SqlText.Short(other.Name)}");
        var (at, query) = (tokens.Expect("as").At, queries.Parse());
        var view = new CreateView(name, columns, query, tokens.TextFrom(at), replaces);
        tokens.Refuse("with", name: "a view WITH CHECK OPTION");
        var asksForOwner = options.FindAll(option => !PgText.Truth(option.Value!)).Exists(option => option.Name == "security_invoker");
        return asksForOwner ? view with { Warning = "security_invoker = false is ignored: a view always reads with the permissions of its reader" } : view;
    }

    private CreateDatabase Schema()
    {
        var name = tokens.Take("authorization") || tokens.IsAtName ? tokens.Name().Value : throw tokens.Unexpected();
        if (tokens.Take("authorization")) tokens.Label();
        tokens.Refuse("create", "send the statements one by one", "CREATE SCHEMA with statements within it");
        return new CreateDatabase(PgKind.Schema, name);
    }

    /// <summary>Dumps name the locale of their source, so a locale with another sort order gives a warning and no error.</summary>
    private CreateDatabase Database(string name)
    {
        string? warning = null;
        tokens.Take("with");
        while (!tokens.IsAtEnd)
        {
            var (at, option) = (tokens.At, tokens.Take("connection", "limit") ? "connection_limit" : tokens.Label().Value);
            tokens.Take("=");
            var value = _tables.OptionValue().ToLowerInvariant();
            var isKept = option switch
            {
                "template" => value is "template0" or "template1" or "default",
                "encoding" => value is "utf8" or "utf-8" or "unicode" or "default",
                "connection_limit" => value == "-1",
                _ => option is "owner" or "tablespace" or "strategy" or "locale" or "lc_collate" or "lc_ctype" or "locale_provider",
            };
            if (!isKept) throw PgError.NotServed($"CREATE DATABASE with {SqlText.Short(option).ToUpperInvariant()} {SqlText.Short(value)}", at: at);
            var namesLocale = option is "locale" or "lc_collate" or "lc_ctype" or "locale_provider";
            if (namesLocale && value.Split('.')[0] is not ("c" or "posix" or "default" or "libc" or "builtin"))
                warning = $"{option.ToUpperInvariant()} {SqlText.Short(value)} is ignored: the database uses C.UTF-8, which sorts by code point";
        }

        return new CreateDatabase(PgKind.Database, name) { Warning = warning };
    }

    private Alter Alteration()
    {
        var (kind, isConditional) = (Kind(), tokens.Take("if", "exists"));
        var name = kind == PgKind.Table ? TablePath() : tokens.ObjectPath();
        if (kind is PgKind.Table or PgKind.View or PgKind.MaterializedView or PgKind.Sequence or PgKind.Type or PgKind.Domain && tokens.Take("set", "schema"))
            return new Alter(kind, name, [new PgAlteration.Rename(tokens.Name().Value, IsOfSchema: true)]) { IsConditional = isConditional };
        if (kind == PgKind.Type && tokens[1].Is("attribute")) return new Alter(kind, name, Types.AttributeSteps());
        var steps = kind is PgKind.Table or PgKind.View or PgKind.MaterializedView or PgKind.Index
            ? tokens.List(_tables.Step) : [_tables.StepOfAny() ?? StepOf(kind)];
        if (steps.Count > 1 && steps.Exists(step => step is PgAlteration.Rename or PgAlteration.RenameColumn or PgAlteration.RenameConstraint))
            throw PgError.Syntax("RENAME needs a statement of its own", tokens.At);
        return new Alter(kind, name, steps) { IsConditional = isConditional };
    }

    private PgAlteration StepOf(PgKind kind)
    {
        if (kind == PgKind.Sequence && (tokens.Take("set", "logged") || tokens.Take("set", "unlogged"))) return new PgAlteration.Ignored();
        if (kind == PgKind.Sequence) return tokens.IsAtEnd ? throw tokens.Unexpected() : new PgAlteration.SetSequence(SequenceOptions());
        if (kind == PgKind.Database && tokens.TakeAny("set", "reset") is { } verb)
        {
            var name = string.Join('.', tokens.Path());
            tokens.TakeAny("to", "=");
            var value = verb == "reset" || tokens.Take("default") ? null : string.Join(", ", tokens.List(_tables.OptionValue));
            return new PgAlteration.SetOptions([new(name, value)]);
        }

        if (kind == PgKind.Domain) return Types.DomainStep();
        if (kind != PgKind.Type) throw PgError.NotServed($"this ALTER {kind.ToString().ToUpperInvariant()}", at: tokens.At);
        if (tokens.Take("rename", "value")) return new PgAlteration.RenameLabel(tokens.Before("to", tokens.Text()), tokens.Text());
        var (isConditional, label, side) = (tokens.Expect("add", "value").Take("if", "not", "exists"), tokens.Text(), tokens.TakeAny("before", "after"));
        return new PgAlteration.AddLabel(label, side is null ? null : tokens.Text(), side == "before") { IsConditional = isConditional };
    }

    /// <summary>A node has no objects of these kinds, so under IF EXISTS there is nothing to do.</summary>
    private Maintain? DroppingOfAbsent()
    {
        if (Array.Find(Absent, kind => tokens.Take([.. kind.Split(' '), "if", "exists"])) is not { } absent) return null;
        while (!tokens.IsAtEnd) tokens.Take();
        return new Maintain($"DROP {absent.ToUpperInvariant()}", []);
    }

    private Drop Dropping()
    {
        var kind = Kind();
        var (isConcurrent, isConditional) = (kind == PgKind.Index && tokens.Take("concurrently"), tokens.Take("if", "exists"));
        var names = tokens.List(tokens.ObjectPath);
        var isForced = kind == PgKind.Database && (tokens.Take("with", "(", "force", ")") || tokens.Take("(", "force", ")"));
        return new Drop(kind, names, _tables.Cascades()) { IsConditional = isConditional, IsConcurrent = isConcurrent, IsForced = isForced };
    }

    private Truncate Truncation()
    {
        tokens.Take("table");
        var (names, restarts) = (tokens.List(TablePath), tokens.Take("restart", "identity"));
        if (!restarts) tokens.Take("continue", "identity");
        return new Truncate(names, restarts, _tables.Cascades());
    }

    /// <summary>No table inherits, so ONLY and the star say nothing.</summary>
    private PgName[] TablePath()
    {
        tokens.Take("only");
        var path = tokens.ObjectPath();
        tokens.Take("*");
        return path;
    }

    private Comment Commenting()
    {
        if (tokens.Expect("on").Take("constraint"))
        {
            var constraint = tokens.Before("on", tokens.Name());
            var isOfDomain = !tokens[1].Is("is") && !tokens[1].Is(".") && tokens.Take("domain");
            return new Comment(isOfDomain ? PgKind.Domain : PgKind.Constraint, tokens.ObjectPath(), constraint, Words());
        }

        var (kind, path) = (tokens.Take("column") ? PgKind.Column : Kind(), tokens.ObjectPath());
        if (kind != PgKind.Column) return new Comment(kind, path, null, Words());
        return path.Length > 1 ? new Comment(kind, path[..^1], path[^1], Words()) : throw PgError.Syntax("column name must be qualified");

        string? Words() => tokens.Expect("is").Take("null") || tokens.Text() is not [_, ..] words ? null : words;
    }

    private Maintain Maintenance(string tag)
    {
        var isFull = tokens.Is("(") ? _tables.Options().Exists(option => option.Name == "full" && PgText.Truth(option.Value ?? "on")) : tokens.Is("full");
        while (tokens.IsAny("full", "freeze", "verbose", "analyze", "analyse")) tokens.Take();
        var targets = tokens.IsAtEnd ? [] : tokens.List(() => (Path: tokens.ObjectPath(), Columns: tokens.Names()));
        return new Maintain(tag, targets.ConvertAll(one => one.Path), isFull && tag == "VACUUM") { Columns = targets.ConvertAll(one => one.Columns) };
    }

    private Maintain Reindexing()
    {
        if (tokens.Is("(")) _tables.Options();
        var kind = Kind();
        tokens.Take("concurrently");
        var name = tokens.ObjectPath();
        return new Maintain("REINDEX", kind is PgKind.Table or PgKind.Index ? [name] : []);
    }
}
