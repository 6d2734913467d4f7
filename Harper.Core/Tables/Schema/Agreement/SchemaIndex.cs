using System.Collections.Immutable;

namespace Harper.Core.Schema;

/// <summary>Finds declarations by what they refer to, so that no statement has to read all of a schema.</summary>
internal sealed class SchemaIndex(ImmutableDictionary<SchemaIndex.Term, ImmutableSortedSet<string>> rowKeys)
{
    public static readonly SchemaIndex Empty = new([]);

    private static readonly ImmutableSortedSet<string> None = ImmutableSortedSet.Create<string>(StringComparer.Ordinal);

    public enum By
    {
        Parent, PartName, Sequence, NextvalDefault, EnumType, TypeUser, Owner, SequenceId, Kind, OnlineChanges, Extended, RoutineName, RoutineUser,
    }

    public static string LastPartOf(string name) => name[(name.LastIndexOf('.') + 1)..];

    public ImmutableSortedSet<string> Find(By by, string name) => rowKeys.GetValueOrDefault(new Term(by, name), None);

    public SchemaIndex Replace(string rowKey, Declaration? before, Declaration? after)
    {
        var (old, now, next) = (TermsOf(before), TermsOf(after), rowKeys.ToBuilder());
        foreach (var term in old.Except(now))
            if ((next[term] = next[term].Remove(rowKey)).IsEmpty) next.Remove(term);
        foreach (var term in now.Except(old)) next[term] = next.GetValueOrDefault(term, None).Add(rowKey);
        return new SchemaIndex(next.ToImmutable());
    }

    private static List<Term> TermsOf(Declaration? declaration)
    {
        var terms = TermsOfKind(declaration);
        if (declaration?.ExtendedFeature is not null) terms.Add(new(By.Extended, ""));
        if (declaration is not (null or TableDeclaration { StagedAs: not null }))
            terms.AddRange(declaration.RequiredRoutines.Select(id => new Term(By.RoutineUser, id)));
        if (declaration is not (null or TableDeclaration { StagedAs: not null }))
            terms.AddRange(UserTypes.MentionedBy(declaration).Select(name => new Term(By.TypeUser, name)));
        return terms;
    }

    private static List<Term> TermsOfKind(Declaration? declaration) => declaration switch
    {
        RoutineDeclaration => [new(By.Kind, nameof(RoutineDeclaration)), new(By.RoutineName, declaration.Name)],
        null or TableDeclaration { StagedAs: not null } => [],
        TableDeclaration table => [.. TermsOfTable(table)],
        SequenceDeclaration sequence =>
            [new(By.Kind, nameof(SequenceDeclaration)), new(By.SequenceId, sequence.Id), new(By.Owner, sequence.Owner?.Table ?? "")],
        _ => [new(By.Kind, declaration.GetType().Name)],
    };

    private static IEnumerable<Term> TermsOfTable(TableDeclaration table)
    {
        if (table.HasOnlineChanges) yield return new(By.OnlineChanges, "");
        foreach (var index in table.Indexes) yield return new(By.PartName, LastPartOf(index.Name));
        foreach (var check in table.Checks) yield return new(By.PartName, LastPartOf(check.Name));
        foreach (var key in table.ForeignKeys)
        {
            yield return new(By.PartName, LastPartOf(key.Name));
            yield return new(By.Parent, key.Table);
        }

        foreach (var column in table.Columns)
        {
            if (column.Sequence is { } sequence) yield return new(By.Sequence, sequence);
            else if (column.MayDraw) yield return new(By.NextvalDefault, "");
            if (column.Type.EnumName is { Length: > 0 } type) yield return new(By.EnumType, type);
        }
    }

    public sealed record Term(By By, string Name);
}
