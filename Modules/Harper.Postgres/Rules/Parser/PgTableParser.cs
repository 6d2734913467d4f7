using Harper.Core.Schema;
using Harper.Core.Sql.Syntax;
using static Harper.Core.Sql.Postgres.PgAlteration;

namespace Harper.Core.Sql.Postgres;

/// <summary>Parses columns and constraints, and the steps of ALTER TABLE.</summary>
internal sealed class PgTableParser(PgTokens tokens, PgTermParser terms)
{
    private static readonly string[] Copied =
        ["comments", "compression", "constraints", "defaults", "generated", "identity", "indexes", "statistics", "storage"];

    /// <summary>No table has a log to choose, so these steps ask for what holds already.</summary>
    private static readonly string[][] Needless =
    [
        ["set", "logged"], ["set", "unlogged"], ["set", "without", "oids"], ["set", "without", "cluster"],
    ];

    /// <summary>These tune the pages of PostgreSQL's indexes, and change no result.</summary>
    private static readonly string[] IndexOptions =
    [
        "fillfactor", "deduplicate_items", "vacuum_cleanup_index_scale_factor", "buffering", "fastupdate", "gin_pending_list_limit",
        "pages_per_range", "autosummarize",
    ];

    private readonly PgSequenceParser _sequences = new(tokens);

    private bool IsAtConstraint =>
        tokens.IsAny("constraint", "primary", "unique", "check", "foreign") || tokens.Is("exclude", "using") || tokens.Is("exclude", "(");

    public static void CheckIndexOptions(List<PgOption> options)
    {
        if (options.Find(option => option.Value is not null && !IndexOptions.Contains(option.Name)) is { } unknown)
            throw PgError.BadArgument($"unrecognized parameter \"{SqlText.Short(unknown.Name)}\"");
    }

    public List<PgAlteration> Parts() => tokens.Take("(", ")") ? []
        : tokens.Enclosed<PgAlteration>(() => tokens.Take("like") ? Likeness() : IsAtConstraint ? TableConstraint() : Column());

    /// <summary>A step that every kind of object takes; null: something else comes next.</summary>
    public PgAlteration? StepOfAny()
    {
        if (tokens.Take("rename", "to")) return new Rename(tokens.Name().Value);
        return tokens.Take("owner", "to") ? new Ignored { Owner = tokens.Label() } : null;
    }

    public PgAlteration Step()
    {
        if (StepOfAny() is { } common) return common;
        if (TriggerParser.Step(tokens) is { } mode) return mode;
        if (Array.Exists(Needless, words => tokens.Take(words))) return new Ignored();
        if (PolicyParser.Switch(tokens) is { } security) return security;
        if (PublicationParser.ReplicaIdentity(tokens) is { } identity) return identity;
        if (tokens.Take("rename", "constraint")) return new RenameConstraint(tokens.Before("to", tokens.Name()), tokens.Name().Value);
        if (tokens.Take("validate", "constraint")) return new ValidateConstraint(tokens.Name());
        if (tokens.Take("alter", "constraint")) return Deferral(tokens.Name());
        if (tokens.Take("drop", "constraint")) return IfExists(() => new DropConstraint(tokens.Name(), Cascades()));
        if (tokens.Take("cluster", "on") || tokens.Take("set", "tablespace"))
        {
            tokens.Name();
            return new Ignored();
        }

        if (tokens[1].Is("(") && tokens.TakeAny("set", "reset") is { } action) return new SetOptions(Options(isReset: action == "reset"));
        RefuseOtherSteps();
        var verb = tokens.TakeAny("add", "drop", "alter", "rename") ?? throw tokens.Unexpected();
        if (verb == "add" && IsAtConstraint) return TableConstraint();
        tokens.Take("column");
        if (verb == "alter" && tokens.Current.Kind == TokenKind.Number) throw PgError.NotServed("altering a column of an index", at: tokens.At);
        return verb switch
        {
            "add" => tokens.Take("if", "not", "exists") ? Column() with { IsConditional = true } : Column(),
            "drop" => IfExists(() => new DropColumn(tokens.Name(), Cascades())),
            "rename" => new RenameColumn(tokens.Before("to", tokens.Name()), tokens.Name().Value),
            _ => ColumnStep(tokens.Name()),
        };
    }

    public bool Cascades() => tokens.TakeAny("cascade", "restrict") == "cascade";

    public List<PgName> Included() => tokens.Take("include") ? tokens.Enclosed(tokens.Name) : [];

    public bool AreNullsEqual() => !tokens.Take("nulls", "distinct") && tokens.Take("nulls", "not", "distinct");

    /// <summary>The options after WITH, and a tablespace, which is passed over.</summary>
    public List<PgOption> Storage()
    {
        var options = tokens[1].Is("(") && tokens.Take("with") ? Options() : [];
        if (tokens.Take("tablespace") || tokens.Take("using", "index", "tablespace")) tokens.Name();
        return options;
    }

    public List<PgOption> Options(bool isReset = false) => tokens.Enclosed(() =>
    {
        var name = string.Join('.', tokens.Path());
        if (isReset) return new PgOption(name, null);
        tokens.Take("=");
        return new PgOption(name, tokens.IsAny(",", ")") ? "true" : OptionValue());
    });

    public string OptionValue() =>
        tokens.TakeAny("-", "+") + (tokens.Current.Kind is TokenKind.Symbol or TokenKind.End ? throw tokens.Unexpected() : tokens.Take().Value);

    public string? Collation() => tokens.Take("collate") ? Postgres.Collation.NameOf(tokens.Path(), tokens[-1].At) : null;

    private void RefuseOtherSteps()
    {
        if (tokens.IsAny("enable", "disable", "attach", "detach", "inherit", "no", "of", "not", "set"))
            throw PgError.NotServed(SqlText.Short($"ALTER TABLE with {tokens.Current.Value} {tokens[1].Value}").ToUpperInvariant(), at: tokens.At);
    }

    private PgAlteration IfExists(Func<PgAlteration> step) => tokens.Take("if", "exists") ? step() with { IsConditional = true } : step();

    private PgAlteration ColumnStep(PgName column)
    {
        if (tokens.Take("type") || tokens.Take("set", "data", "type"))
        {
            var type = Type();
            var collation = Collation();
            return new SetType(column, type, tokens.Take("using") ? tokens.Expression(terms.Parse) : null) { Collation = collation };
        }

        if (tokens.Take("set", "default")) return new SetDefault(column, tokens.Expression(terms.Parse));
        if (tokens.Take("drop", "default")) return new SetDefault(column, null);
        if (tokens.Take("set", "not", "null")) return new SetRequired(column, IsRequired: true);
        if (tokens.Take("drop", "not", "null")) return new SetRequired(column, IsRequired: false);
        if (tokens.Take("add", "generated")) return new AddIdentity(column, Identity());
        if (tokens.Take("drop", "identity")) return IfExists(() => new DropIdentity(column));
        if (tokens.Take("drop", "expression")) return IfExists(() => new DropExpression(column));
        if (tokens.Take("set", "statistics") || tokens.Take("set", "storage") || tokens.Take("set", "compression")) OptionValue();
        else if (tokens[1].Is("(") && tokens.TakeAny("set", "reset") is not null) Options();
        else return IdentityChange(column);
        return new Ignored(column);
    }

    private SetIdentity IdentityChange(PgName column)
    {
        var change = new SetIdentity(column, null, new PgSequenceOptions());
        do
        {
            if (!tokens.Is("restart")) tokens.Expect("set");
            change = tokens.Take("generated") ? change with { IsAlways = IsAlways() }
                : change with { Options = _sequences.With(change.Options) ?? throw tokens.Unexpected() };
        }
        while (tokens.IsAny("set", "restart"));
        return change;
    }

    private Like Likeness()
    {
        var like = new Like(tokens.ObjectPath(), []);
        while (tokens.TakeAny("including", "excluding") is { } verb)
        {
            var named = tokens.Take("all") ? Copied : [tokens.TakeAny(Copied) ?? throw tokens.Unexpected()];
            if (verb == "including") like.Included.UnionWith(named);
            else like.Included.ExceptWith(named);
        }

        return like;
    }

    public PgTerm.Cast Type() => PgTypeParser.CastOf(new PgTerm.Default(tokens.At), tokens);

    private AddColumn Column()
    {
        var (name, at) = (tokens.Name(), tokens.At);
        var serial = tokens.TakeAny("smallserial", "serial2", "serial", "serial4", "bigserial", "serial8") switch
        {
            "smallserial" or "serial2" => PgType.Int2,
            "serial" or "serial4" => PgType.Int4,
            "bigserial" or "serial8" => PgType.Int8,
            _ => null,
        };
        var column = new AddColumn(name.Value, serial is null ? Type() : new PgTerm.Cast(at, new PgTerm.Default(at), serial)) { IsSerial = serial is not null };
        while (!tokens.IsAtEnd && !tokens.IsAny(",", ")")) column = WithRule(column, name);
        return column;
    }

    public AddColumn WithRule(AddColumn column, PgName own)
    {
        if (Collation() is { } collation) return column with { Collation = collation };
        var (at, name) = (tokens.At, tokens.Take("constraint") ? tokens.Name().Value : null);
        if (tokens.Is("not", "null") || tokens.Is("null"))
        {
            var isRequired = tokens.Before("null", tokens.Take("not"));
            return column.IsRequired == !isRequired ? throw Twice("conflicting NULL/NOT NULL declarations") : column with { IsRequired = isRequired };
        }

        if (tokens.Take("default"))
        {
            if (column.Default is not null) throw Twice("multiple default values specified");
            return column with { Default = tokens.Expression(terms.ColumnDefault) };
        }

        if (tokens.Take("generated", "always", "as", "("))
        {
            var generated = tokens.Before(")", tokens.Expression(terms.Parse));

            // The expression is immutable, so storing a virtual column gives the same values as computing it on each read.
            tokens.TakeAny("stored", "virtual");
            return column.Generated is null ? column with { Generated = generated } : throw Twice("multiple generation clauses specified");
        }

        if (tokens.Take("generated")) return column.Identity is null ? column with { Identity = Identity() } : throw Twice("multiple identity specifications");
        AddConstraint constraint = tokens.Take("references") ? Reference(name, [own]) : tokens.Take("check") ? Check(name) : Key(name, [own]);
        return column with { Constraints = [.. column.Constraints, WithTiming(constraint)] };

        Exception Twice(string what) => PgError.Syntax($"{what} for column \"{column.Name}\"", at);
    }

    private bool IsAlways() => !tokens.Take("by", "default") && tokens.Before("always", true);

    private PgIdentity Identity()
    {
        var isAlways = tokens.Before("as", IsAlways());
        var options = tokens.Expect("identity").Take("(") ? tokens.Before(")", _sequences.Options()) : new PgSequenceOptions();
        return new PgIdentity(isAlways, options);
    }

    private AddConstraint TableConstraint()
    {
        var name = tokens.Take("constraint") ? tokens.Name().Value : null;
        tokens.Refuse("exclude", name: "an EXCLUDE constraint");
        return WithTiming(tokens.Take("foreign", "key") ? Reference(name, tokens.Before("references", tokens.Enclosed(tokens.Name)))
            : tokens.Take("check") ? Check(name) : Key(name, null));
    }

    private AddCheck Check(string? name)
    {
        var check = new AddCheck(name, tokens.Expect("(").Before(")", tokens.Expression(terms.Parse)));
        tokens.Take("no", "inherit");
        return check;
    }

    /// <param name="columns">Null: they follow.</param>
    private AddKey Key(string? name, List<PgName>? columns)
    {
        var isPrimary = tokens.Take("primary", "key") || tokens.Before("unique", false);
        if (columns is null && tokens.Take("using", "index")) return new AddKey(name, isPrimary, []) { Index = tokens.Name() };
        var areNullsEqual = !isPrimary && AreNullsEqual();
        var key = new AddKey(name, isPrimary, columns ?? tokens.Enclosed(tokens.Name)) { AreNullsEqual = areNullsEqual, Included = Included() };
        CheckIndexOptions(Storage());
        return key;
    }

    private AddForeignKey Reference(string? name, List<PgName> columns)
    {
        var key = new AddForeignKey(name, columns, tokens.ObjectPath(), tokens.Is("(") ? tokens.Enclosed(tokens.Name) : []);
        tokens.Refuse("match partial");
        if (!tokens.Take("match", "simple")) key = key with { MatchesFully = tokens.Take("match", "full") };
        while (true)
        {
            if (tokens.Take("on", "delete")) key = key with { OnDelete = Action() };
            else if (tokens.Take("on", "update")) key = key with { OnUpdate = Action() };
            else return key;
        }
    }

    private ReferentialAction Action()
    {
        if (tokens.Take("no", "action")) return ReferentialAction.NoAction;
        if (tokens.Take("restrict")) return ReferentialAction.Restrict;
        if (tokens.Take("cascade")) return ReferentialAction.Cascade;
        var action = tokens.Expect("set").Take("null") ? ReferentialAction.SetNull : tokens.Before("default", ReferentialAction.SetDefault);
        tokens.Refuse("(", name: "SET NULL or SET DEFAULT of some columns of a foreign key");
        return action;
    }

    private AddConstraint WithTiming(AddConstraint constraint)
    {
        var (at, skipsRows, timing) = (tokens.At, tokens.Take("not", "valid"), Deferral(default));
        skipsRows |= tokens.Take("not", "valid");
        if (constraint is AddCheck && timing.IsDeferrable) throw PgError.Of(PgError.NotServedState, "CHECK constraints cannot be marked DEFERRABLE", at);
        if (constraint is AddKey && skipsRows) throw PgError.Of(PgError.NotServedState, "keys cannot be marked NOT VALID", at);
        return constraint with { IsDeferrable = timing.IsDeferrable, IsDeferred = timing.IsDeferred, SkipsRows = skipsRows };
    }

    private SetDeferral Deferral(PgName name)
    {
        var (at, isDeferrable, isDeferred) = (tokens.At, default(bool?), false);
        while (tokens.IsAny("deferrable", "initially") || tokens.Is("not", "deferrable"))
        {
            if (tokens.Take("initially")) isDeferred = tokens.Take("deferred") || tokens.Before("immediate", false);
            else isDeferrable = tokens.Before("deferrable", !tokens.Take("not"));
        }

        return isDeferred && isDeferrable == false ? throw PgError.Syntax("constraint declared INITIALLY DEFERRED must be DEFERRABLE", at)
            : new SetDeferral(name, isDeferrable ?? isDeferred, isDeferred);
    }
}
