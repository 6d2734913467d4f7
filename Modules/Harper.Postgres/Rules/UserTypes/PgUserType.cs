using Harper.Core.Schema;

namespace Harper.Core.Sql.Postgres;

/// <summary>A composite type or domain in the catalog.</summary>
internal sealed class PgUserType(PgHome home, TypeDeclaration declared) : PgObject(home, $"type/{declared.Name}")
{
    public TypeDeclaration Declared => declared;

    public string Name => declared.Name[Home.Prefix.Length..];

    public PgType Type => field ??= PgColumnTypes.DeclaredTypeOf(declared.AsType(), Home.Database);

    public override string? Comment => declared.Comment;

    public List<PgObject> WithParts() => declared is DomainDeclaration domain
        ? [this, .. domain.Checks.Select(check => new Check(this, check))]
        : [this, new Relation(this)];

    public string? PrintDefault(PgContext context, bool isPretty = false) =>
        declared is DomainDeclaration { Default: { } text } ? Printer(context, isPretty).Print(text, Type.Base) : null;

    private ExpressionPrinter Printer(PgContext context, bool isPretty)
    {
        var definition = DeclaredTables.Pending(UserTypeEdits.TableOf((DomainDeclaration)declared), stored: null);
        return new ExpressionPrinter(new PgTable(new(Home.Database), definition, context.Catalog), context, isPretty) { DomainBase = Type.Base };
    }

    /// <summary>The row of <c>pg_class</c> that has the attributes of a composite type.</summary>
    public sealed class Relation(PgUserType owner) : PgRelation(owner.Home, owner.Declared.Name)
    {
        public PgUserType Owner => owner;

        public override string Kind => "c";

        public override IEnumerable<PgAttribute> Shape => UserTypes.ColumnsOf(owner.Declared).Select(column =>
            new PgAttribute(column.Name, PgColumnTypes.TypeOf(column.Type, Home.Database)) { Sized = column.Type, Declared = column });

        public override IEnumerable<(int Number, ColumnDeclaration Column)> DeclaredColumns =>
            UserTypes.ColumnsOf(owner.Declared).Select((column, index) => (index + 1, column));
    }

    /// <summary>A row of <c>pg_constraint</c> that belongs to a domain.</summary>
    public sealed class Check(PgUserType owner, CheckDeclaration check) : PgObject(owner.Home, $"type/{owner.Declared.Name}/{check.Name}")
    {
        public PgUserType Owner => owner;

        public CheckDeclaration Declared => check;

        public override string? Comment => check.Comment;

        public string Condition(PgContext context, bool isPretty) => owner.Printer(context, isPretty).Print(check.Condition.Text);

        public string Definition(PgContext context, bool isPretty) => $"CHECK ({Condition(context, isPretty)}){(check.IsValid ? "" : " NOT VALID")}";
    }
}
