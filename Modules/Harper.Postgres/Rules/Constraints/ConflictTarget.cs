using Harper.Core.Schema;

namespace Harper.Core.Sql.Postgres;

/// <summary>Finds the unique indexes of a declared table that ON CONFLICT means.</summary>
/// <param name="scope">Has the columns of the table.</param>
internal sealed class ConflictTarget(TableDeclaration table, PgScope scope)
{
    public List<IndexDeclaration> Of(PgConflict conflict)
    {
        var unique = table.Indexes.Where(index => index.IsUnique && index.IsValid).ToList();
        var meant = conflict switch
        {
            { Constraint: { } name } => Named(unique, name),
            // An index that is still being validated refuses duplicates too.
            { Parts: [] } => [.. table.Indexes.Where(index => index.IsUnique)],
            _ => Inferred(unique, conflict),
        };
        return meant.TrueForAll(index => index.Deferral == Deferral.NotDeferrable) ? meant
            : throw PgError.Of("55000", "ON CONFLICT does not support deferrable unique constraints/exclusion constraints as arbiters");
    }

    private static IEnumerable<PgTerm> Conjuncts(PgTerm? condition) =>
        condition switch { null => [], PgTerm.Operator { Sign: "and" } all => all.Sides.SelectMany(Conjuncts), _ => [condition] };

    private List<IndexDeclaration> Named(List<IndexDeclaration> unique, string name) =>
        unique.FindAll(index => index.Name == name && index.Role != IndexRole.UniqueIndex) is [_] found ? found
        : table.OwnChecks.Any(check => check.Name == name) || table.ForeignKeys.Any(key => key.Name == name)
            ? throw PgError.Of("42809", "constraint in ON CONFLICT clause has no associated index")
        : throw PgError.Of("42704", $"constraint \"{name}\" for table \"{table.Name}\" does not exist");

    /// <summary>The order of the parts does not matter. A partial index serves if each of its conditions follows from the WHERE of the target.</summary>
    private List<IndexDeclaration> Inferred(List<IndexDeclaration> unique, PgConflict conflict)
    {
        var (parts, conditions) = (Lowered(conflict.Parts), Lowered(Conjuncts(conflict.Predicate)));
        var found = unique.FindAll(index => Lowered(index.Parts.Select(TermOf)) is var own && AreAmong(own, parts) && AreAmong(parts, own)
            && (index.Where is null || Lowered(Conjuncts(RowExpressions.Parse(index.Where.Text))).TrueForAll(IsImplied)));
        return found is [] ? throw PgError.Of("42P10", "there is no unique or exclusion constraint matching the ON CONFLICT specification") : found;

        bool IsImplied(Typed wanted) => conditions.Exists(given => Implication.Holds(given.Value, wanted.Value));

        static PgTerm TermOf(IndexPart part) => part.Column is { } column ? new PgTerm.Named(0, [new(column)]) : RowExpressions.Parse(part.Expression!.Text);

        static bool AreAmong(List<Typed> some, List<Typed> all) => some.TrueForAll(one => all.Exists(one.IsSameAs));
    }

    private List<Typed> Lowered(IEnumerable<PgTerm> terms) => [.. terms.Select(scope.Lower)];
}
