using Harper.Core.Schema;

namespace Harper.Core.Sql.Postgres;

/// <summary>A row of <c>pg_constraint</c>.</summary>
internal abstract class PgConstraint(PgTable table, string name) : PgObject(table.Home, $"{table.StoredName}/constraint/{name}")
{
    public PgTable Table => table;

    public string Name => name;

    /// <summary>The letter of <c>contype</c>.</summary>
    public abstract string Kind { get; }

    /// <summary>As <c>information_schema</c> calls its kind.</summary>
    public abstract string Title { get; }

    public abstract IEnumerable<string> Columns { get; }

    public virtual Deferral Deferral => Deferral.NotDeferrable;

    public virtual bool IsValid => true;

    /// <summary>Its own, or that of the key to which it refers.</summary>
    public virtual PgIndex? Index => null;

    /// <summary>The constraints of a table that name only what the caller knows.</summary>
    /// <param name="find">Gives another table of its database; null: the caller does not see it.</param>
    public static IEnumerable<PgConstraint> AllOf(PgTable table, Func<string, PgTable?> find) =>
    [
        .. table.Indexes.Where(index => index.IsConstraint).Select(index => new Key(index)),
        .. from check in table.Definition.Declaration?.OwnChecks ?? []
           where Has(table, check.Condition.Columns)
           select new Check(table, check),
        .. from key in table.Definition.Declaration?.ForeignKeys ?? []
           let parent = find(key.Table)
           where parent is not null && Has(table, key.Columns) && Has(parent, key.ParentColumns)
           select new ForeignKey(table, key, parent),
    ];

    /// <summary>As <c>pg_get_constraintdef</c> gives it.</summary>
    public string Definition(PgContext context, bool isPretty) => Body(context, isPretty)
        + Deferral switch { Deferral.InitiallyDeferred => " DEFERRABLE INITIALLY DEFERRED", Deferral.InitiallyImmediate => " DEFERRABLE", _ => "" }
        + (IsValid ? "" : " NOT VALID");

    protected abstract string Body(PgContext context, bool isPretty);

    private static bool Has(PgTable table, IEnumerable<string> columns) => columns.All(name => table.Find(name) is not null);

    /// <summary>A primary key or a unique constraint.</summary>
    public sealed class Key(PgIndex index) : PgConstraint(index.Table, index.Name)
    {
        public override string Kind => index.IsPrimary ? "p" : "u";

        public override string Title => index.IsPrimary ? "PRIMARY KEY" : "UNIQUE";

        public override IEnumerable<string> Columns => index.Columns.Select(column => column.Name);

        public override Deferral Deferral => index.Declared.Deferral;

        public override PgIndex Index => index;

        public override string? Comment => index.Declared.Comment;

        protected override string Body(PgContext context, bool isPretty) => index.AsConstraint();
    }

    public sealed class Check(PgTable table, CheckDeclaration declared) : PgConstraint(table, declared.Name)
    {
        public override string Kind => "c";

        public override string Title => "CHECK";

        public override IEnumerable<string> Columns => declared.Condition.Columns;

        public override bool IsValid => declared.IsValid;

        public override string? Comment => declared.Comment;

        public string Condition => declared.Condition.Text;

        protected override string Body(PgContext context, bool isPretty) => $"CHECK ({new ExpressionPrinter(Table, context, isPretty).Print(Condition)})";
    }

    public sealed class ForeignKey(PgTable table, ForeignKeyDeclaration declared, PgTable parent) : PgConstraint(table, declared.Name)
    {
        public ForeignKeyDeclaration Declared => declared;

        public PgTable Parent => parent;

        public override string Kind => "f";

        public override string Title => "FOREIGN KEY";

        public override IEnumerable<string> Columns => declared.Columns;

        public override Deferral Deferral => declared.Deferral;

        public override bool IsValid => declared.IsValid;

        public override string? Comment => declared.Comment;

        public override PgIndex? Index => parent.Indexes.Find(index => index is { IsUnique: true, Declared.Where: null }
            && index.Declared.Parts.Select(part => part.Column ?? "").ToHashSet().SetEquals(declared.ParentColumns));

        public static (string Letter, string Words) Describe(ReferentialAction action) => action switch
        {
            ReferentialAction.Restrict => ("r", "RESTRICT"),
            ReferentialAction.Cascade => ("c", "CASCADE"),
            ReferentialAction.SetNull => ("n", "SET NULL"),
            ReferentialAction.SetDefault => ("d", "SET DEFAULT"),
            _ => ("a", "NO ACTION"),
        };

        protected override string Body(PgContext context, bool isPretty) =>
            $"FOREIGN KEY {PgNames.Listed(Columns)} REFERENCES {context.Catalog.NameOf(parent, isShort: true)}{PgNames.Listed(declared.ParentColumns)}"
            + (declared.MatchesFully ? " MATCH FULL" : "") + On("UPDATE", declared.OnUpdate) + On("DELETE", declared.OnDelete);

        private static string On(string write, ReferentialAction action) => action == ReferentialAction.NoAction ? "" : $" ON {write} {Describe(action).Words}";
    }
}
