namespace Harper.Core.Sql.Postgres;

internal enum PublicationAction { Create, Add, Set, Remove, Rename, Describe, Drop }

/// <summary>A statement about publications. Only DROP names several.</summary>
internal sealed record PublicationDefinition(string Tag, PublicationAction Action, List<PgName> Publications) : PgDefinition(Tag)
{
    public bool HasAllTables { get; init; }

    public List<PublicationMember> Members { get; init; } = [];

    public List<PgOption> Options { get; init; } = [];

    /// <summary>The new name or the comment.</summary>
    public string? Argument { get; init; }
}

internal sealed record PublicationMember(PgName[] Path, bool IsSchema, List<PgName> Columns);

internal sealed class PublicationParser(PgTokens tokens, PgTableParser tables)
{
    private bool? _listsSchemas;

    /// <summary>Returns null if another statement comes next.</summary>
    public PgDefinition? Parse()
    {
        if (tokens.Take("create", "publication")) return Create();
        if (tokens.Take("alter", "publication")) return Alter();
        if (tokens.Take("drop", "publication")) return Drop();
        if (!tokens.Take("comment", "on", "publication")) return null;
        return new PublicationDefinition("COMMENT", PublicationAction.Describe, [tokens.Name()])
        {
            Argument = tokens.Expect("is").Take("null") ? null : tokens.Text(),
        };
    }

    /// <summary>The whole old row contains the columns of any index, so USING INDEX means FULL.</summary>
    public static PgAlteration? ReplicaIdentity(PgTokens tokens)
    {
        if (!tokens.Take("replica", "identity")) return null;
        var kind = tokens.TakeAny("default", "nothing", "full");
        if (kind is null) tokens.Expect("using", "index").Name();
        return new PgAlteration.Ignored { HasFullIdentity = kind is null or "full" };
    }

    private PublicationDefinition Create()
    {
        var create = new PublicationDefinition("CREATE PUBLICATION", PublicationAction.Create, [tokens.Name()]);
        if (tokens.Take("for", "all", "tables")) create = create with { HasAllTables = true };
        else if (tokens.Take("for")) create = create with { Members = tokens.List(Member) };
        return tokens.Take("with") ? create with { Options = tables.Options() } : create;
    }

    private PublicationDefinition Alter()
    {
        var alter = new PublicationDefinition("ALTER PUBLICATION", PublicationAction.Add, [tokens.Name()]);
        if (tokens.Take("rename", "to")) return alter with { Action = PublicationAction.Rename, Argument = tokens.Name().Value };
        if (tokens.Take("owner", "to")) return alter with { Argument = tokens.Label().Value };
        if (tokens[1].Is("(") && tokens.Take("set")) return alter with { Options = tables.Options() };
        var action = tokens.TakeAny("add", "set", "drop") switch
        {
            "add" => PublicationAction.Add,
            "set" => PublicationAction.Set,
            "drop" => PublicationAction.Remove,
            _ => throw tokens.Unexpected(),
        };
        return alter with { Action = action, Members = tokens.List(Member) };
    }

    private PublicationDefinition Drop()
    {
        var isConditional = tokens.Take("if", "exists");
        var names = tokens.List(tokens.Name);
        tokens.TakeAny("cascade", "restrict");
        return new PublicationDefinition("DROP PUBLICATION", PublicationAction.Drop, names) { IsConditional = isConditional };
    }

    private PublicationMember Member()
    {
        if (tokens.Take("tables", "in", "schema")) _listsSchemas = true;
        else if (tokens.Take("table")) _listsSchemas = false;
        if (_listsSchemas ?? throw tokens.Unexpected()) return new PublicationMember([tokens.Label()], IsSchema: true, []);
        tokens.Take("only");
        var path = tokens.ObjectPath();
        tokens.Take("*");
        var columns = tokens.Names();
        tokens.Refuse("where", "filter the rows in the consumer", "a publication with a row filter");
        return new PublicationMember(path, IsSchema: false, columns);
    }
}
