using System.Collections.Immutable;
using Harper.Core.Schema;
using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Postgres;

/// <summary>Makes indexes, and the primary keys and unique constraints that are indexes too.</summary>
internal sealed class IndexEdits(SchemaDraft draft, string name)
{
    private const int MaxParts = 32;

    private TableDeclaration Table => draft.Table(name);

    public static Deferral DeferralOf(bool isDeferrable, bool isDeferred) =>
        isDeferred ? Deferral.InitiallyDeferred : isDeferrable ? Deferral.InitiallyImmediate : Deferral.NotDeferrable;

    public void Create(PgDefinition.CreateIndex written)
    {
        var terms = new TableTerms(draft, Table);
        var index = new IndexDeclaration("", written.IsUnique ? IndexRole.UniqueIndex : IndexRole.Plain, [.. written.Parts.Select(part => PartOf(part, terms))])
        {
            Where = written.Where is null ? null : terms.Predicate(written.Where),
            AreNullsEqual = written.AreNullsEqual,
            Method = written.Method,
            Included = ColumnsOf(written.Included, ""),
        };
        CheckMethod(index);
        index = StoredCalls.WithRoutines(index, draft);
        if (written.Name is null || draft.IsNew(draft.Beside(name, written.Name), written.IsConditional)) Add(index, written.Name);
    }

    public void Add(PgAlteration.AddKey key)
    {
        if (key.IsPrimary && Table.PrimaryKey is not null) throw PgError.Of("42P16", $"multiple primary keys for table \"{name}\" are not allowed");
        var (role, deferral) = (key.IsPrimary ? IndexRole.PrimaryKey : IndexRole.UniqueConstraint, DeferralOf(key.IsDeferrable, key.IsDeferred));
        var index = key.Index is { } existing ? Taken(existing.Value) with { Role = role, Deferral = deferral }
            : new IndexDeclaration("", role, [.. ColumnsOf(key.Columns, " named in key").Select(column => new IndexPart(column))])
            {
                AreNullsEqual = key.AreNullsEqual,
                Deferral = deferral,
                Included = ColumnsOf(key.Included, " named in key"),
            };
        if (index.Parts.CountBy(part => part.Column!).FirstOrDefault(column => column.Value > 1).Key is { } twice)
            throw PgError.Of("42701", $"column \"{twice}\" appears twice in {(key.IsPrimary ? "primary key" : "unique")} constraint");
        Add(index, key.Name ?? key.Index?.Value);
        foreach (var part in key.IsPrimary ? index.Parts : []) draft.Put(name, Table.Find(part.Column!)! with { IsRequired = true });
    }

    /// <param name="given">Null: it is named after the table and its columns.</param>
    public void Add(IndexDeclaration index, string? given)
    {
        if (index.Parts.Length > MaxParts) throw PgError.Of("54011", $"cannot use more than {MaxParts} columns in an index");
        if (index.Method == "btree" && index.Parts.Any(part => part.Column is { } column && Table.Find(column)!.Type.Family == TypeFamily.Json))
            throw PgError.Of("42704", "data type json has no default operator class for access method \"btree\"");
        var isConstraint = index.Role is IndexRole.PrimaryKey or IndexRole.UniqueConstraint;
        var chosen = given is null ? NameOf(index, isConstraint) : Free(given);
        if (isConstraint) new ConstraintEdits(draft, name).Free(chosen);
        if (!isConstraint && IndexNotice.For(index, Table, draft) is { } notice) draft.Notices.Add(("00000", $"index \"{chosen}\" {notice}"));
        draft.Put(Table with { Indexes = Table.Indexes.Add(index with { Name = chosen, Phase = null }) });
    }

    /// <summary>Refuses the name of a new index if it is taken in the schema of the table.</summary>
    public string Free(string index) => draft.Short(draft.Free(draft.Beside(name, index)));

    public void Rename(string index, string to) => Change(index, one => one with
    {
        Name = one.Role > IndexRole.UniqueIndex ? new ConstraintEdits(draft, name).Free(Free(to)) : Free(to),
    });

    public void Comment(string index, string? words) =>
        Change(index, one => one.Role > IndexRole.UniqueIndex ? one with { IndexComment = words } : one with { Comment = words });

    public void Change(string index, Func<IndexDeclaration, IndexDeclaration> change) =>
        draft.Put(Table with { Indexes = [.. Table.Indexes.Select(one => one.Name == index ? change(one) : one)] });

    private void CheckMethod(IndexDeclaration index)
    {
        // The inverted index also serves GiST on a tsvector.
        if (index.Method == "spgist" || (index.Method == "gist" && !index.Parts.All(IsTsVector)))
            throw PgError.NotServed($"an index USING {index.Method}");
        if (index.Method is not ("btree" or "hash" or "brin" or "gin" or "gist"))
            throw PgError.Of("42704", $"access method \"{SqlText.Short(index.Method)}\" does not exist");
        if (index.IsUnique && index.Method != "btree")
            throw PgError.Of(PgError.NotServedState, $"access method \"{index.Method}\" does not support unique indexes");
    }

    private bool IsTsVector(IndexPart part)
    {
        var value = StoredText.Parse(part.Expression?.Text ?? PgNames.Quoted(part.Column!));
        return new TableTerms(draft, Table).Scope([]).In("index expressions").Lower(value).Type == PgType.Tsvector;
    }

    private string NameOf(IndexDeclaration index, bool isConstraint)
    {
        var columns = index.Role == IndexRole.PrimaryKey ? [] : ObjectNames.Distinct(index.Parts.Select(WordFor).Concat(index.Included));
        var label = index.Role == IndexRole.PrimaryKey ? "pkey" : isConstraint ? "key" : "idx";
        return ObjectNames.Chosen(draft.Short(name), columns, label, taken =>
            draft.KindOf(draft.Beside(name, taken)) is not null || (isConstraint && new ConstraintEdits(draft, name).IsTaken(taken)));

        static string WordFor(IndexPart part) =>
            part.Column ?? (TermLowering.NameOf(StoredText.Parse(part.Expression!.Text)).Name is not "?column?" and var word ? word : "expr");
    }

    /// <summary>Takes a unique index out of the table, so that it can come back as a constraint.</summary>
    private IndexDeclaration Taken(string index)
    {
        var found = Table.Indexes.FirstOrDefault(one => one.Name == index) ?? throw PgError.Of("42704", $"index \"{index}\" does not exist");
        if (found.Role > IndexRole.UniqueIndex) throw PgError.Of("55000", $"index \"{index}\" is already associated with a constraint");
        if (!found.IsValid) throw PgError.Of("55000", $"index \"{index}\" is not valid");
        if (!found.IsUnique || found.Where is not null || found.Parts.Any(part => part.Column is null || part.IsDescending))
            throw PgError.Of("42809", $"\"{index}\" is not a plain unique index on columns");
        draft.Put(Table with { Indexes = Table.Indexes.Remove(found) });
        return found with { Comment = null, IndexComment = found.Comment };
    }

    private ImmutableArray<string> ColumnsOf(List<PgName> names, string where) =>
        [.. names.Select(column => Table.Find(column.Value)?.Name ?? throw PgError.Of("42703", $"column \"{column}\"{where} does not exist"))];

    private IndexPart PartOf(PgIndexPart written, TableTerms terms)
    {
        // Texts have the order of their code points, which is that of the classes for patterns too.
        if (written.OperatorClass is { } operators
            && (!operators.EndsWith("_ops", StringComparison.Ordinal) || operators.Contains("trgm", StringComparison.Ordinal)))
            throw PgError.NotServed($"the operator class {SqlText.Short(operators)}", at: written.Value.At);

        // Release 0.3.0 accepted such names, so its dumps may contain them.
        if (written.OperatorClass is { } unknown && !OperatorClasses.IsKnown(unknown))
            draft.Notices.Add(("01000", $"operator class \"{SqlText.Short(unknown)}\" does not exist: the index uses the default class of its type"));
        var part = written.Value.Term is PgTerm.Named named ? new IndexPart(ColumnsOf([named.Path[^1]], "")[0]) : new(null, terms.Indexed(written.Value));
        if (written.Collated is { } collated) terms.CheckCollation(collated);
        return part with { IsDescending = written.IsDescending, AreNullsFirst = written.AreNullsFirst, OperatorClass = written.OperatorClass };
    }
}
