using System.Collections.Immutable;
using Harper.Core.Identity;
using Harper.Core.Schema;
using Harper.Core.Search;

namespace Harper.Core.Queries;

/// <summary>A relationship that a query follows, and those that it follows from the related records.</summary>
internal sealed record QueryReach(Relationship Relationship, TableDefinition Other, ImmutableArray<QueryReach> Further)
{
    /// <summary>The relationships of a search's condition and order, and of a selection. Those that the caller may not follow are left out.</summary>
    public static ImmutableArray<QueryReach> Of(DatabaseName database, TableDefinition table, SearchQuery? search, Selection? selection, IQueryScope scope)
    {
        if (table.Derived.Items.IsEmpty) return [];
        var sorted = (search?.Sort ?? []).Select(term => Enumerable.Reverse(term.Path).Aggregate((SelectedAttribute?)null, Around)!);
        return Follow(database, table, PathsOf(search?.Condition).Concat(sorted).Concat(selection?.Attributes ?? []), scope);
    }

    /// <summary>This step and all further ones.</summary>
    public IEnumerable<QueryReach> All() => Further.SelectMany(step => step.All()).Prepend(this);

    private static SelectedAttribute Around(SelectedAttribute? inner, string name) => new(name, inner is null ? null : new Selection([inner]));

    private static IEnumerable<SelectedAttribute> PathsOf(SearchCondition? condition) => condition switch
    {
        SearchCondition.Related related => [new SelectedAttribute(related.Name, new Selection([.. PathsOf(related.Inner)]))],
        SearchCondition.And all => all.Parts.SelectMany(PathsOf),
        SearchCondition.Or any => any.Parts.SelectMany(PathsOf),
        _ => [],
    };

    private static ImmutableArray<QueryReach> Follow(DatabaseName database, TableDefinition table, IEnumerable<SelectedAttribute> paths, IQueryScope scope)
    {
        var steps = ImmutableArray.CreateBuilder<QueryReach>();
        foreach (var named in paths.GroupBy(path => path.Name))
        {
            if (table.Derived.Find(named.Key)?.Relationship is not { } relationship || !scope.MayRead(database, table, named.Key)) continue;
            if (scope.Find(relationship.Database, relationship.Table) is not { } other) continue;
            steps.Add(new QueryReach(relationship, other, Follow(relationship.Database, other, named.SelectMany(path => path.Inner?.Attributes ?? []), scope)));
        }

        return steps.DrainToImmutable();
    }
}
