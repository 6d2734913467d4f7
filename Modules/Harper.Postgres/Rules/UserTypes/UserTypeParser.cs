using static Harper.Core.Sql.Postgres.PgAlteration;

namespace Harper.Core.Sql.Postgres;

/// <summary>Parses the definitions of composite types and domains into the steps that tables have.</summary>
internal sealed class UserTypeParser(PgTokens tokens, PgTableParser tables, PgTermParser terms)
{
    private static readonly PgName Value = new(Schema.DomainDeclaration.Value);

    public PgDefinition Composite(PgName[] name) =>
        new PgDefinition.CreateComposite(name, tokens.Expect("as").Take("(", ")") ? [] : tokens.Enclosed<PgAlteration>(Attribute));

    public PgDefinition Domain()
    {
        var name = tokens.ObjectPath();
        tokens.Take("as");
        var domain = new AddColumn(Value.Value, tables.Type());
        while (!tokens.IsAtEnd) domain = tables.WithRule(domain, Value);
        RefuseCollation(domain.Collation);
        return domain is { Identity: null, Generated: null } ? new PgDefinition.CreateDomain(name, domain)
            : throw PgError.Syntax("a domain cannot be generated");
    }

    public List<PgAlteration> AttributeSteps()
    {
        if (!tokens.Take("rename", "attribute")) return tokens.List(AttributeStep);
        var rename = new RenameColumn(tokens.Before("to", tokens.Name()), tokens.Name().Value);
        tables.Cascades();
        return [rename];
    }

    public PgAlteration DomainStep()
    {
        if (tokens.Take("set", "default")) return new SetDefault(Value, tokens.Expression(terms.Parse));
        if (tokens.Take("drop", "default")) return new SetDefault(Value, null);
        if (tokens.Take("set", "not", "null")) return new SetRequired(Value, IsRequired: true);
        if (tokens.Take("drop", "not", "null")) return new SetRequired(Value, IsRequired: false);
        return tokens[1].Is("constraint") || tokens.Is("add", "check") ? tables.Step() : throw tokens.Unexpected();
    }

    private PgAlteration AttributeStep()
    {
        PgAlteration step;
        if (tokens.Take("add", "attribute")) step = Attribute();
        else if (tokens.Take("drop", "attribute", "if", "exists")) step = new DropColumn(tokens.Name(), false) { IsConditional = true };
        else if (tokens.Take("drop", "attribute")) step = new DropColumn(tokens.Name(), false);
        else
        {
            var name = tokens.Expect("alter", "attribute").Name();
            tokens.Take("set", "data");
            tokens.Expect("type");
            step = new SetType(name, Type(), Using: null);
        }

        // CASCADE extends the change to typed tables, which cannot be created.
        tables.Cascades();
        return step;
    }

    private AddColumn Attribute() => new(tokens.Name().Value, Type());

    private PgTerm.Cast Type()
    {
        var type = tables.Type();
        RefuseCollation(tables.Collation());
        return type;
    }

    private void RefuseCollation(string? name)
    {
        if (name is not (null or Collation.Default))
            throw PgError.NotServed("COLLATE in a composite type or domain", "put it on the column or the expression", tokens.At);
    }
}
