using System.Collections.Immutable;
using System.Text.Json;
using Harper.Core.Identity;
using Harper.Core.Operations;
using Harper.Core.Reading;
using Harper.Core.Schema;
using Harper.Core.Search;
using Harper.Core.Values;
using Harper.Core.Vectors;

namespace Harper.Core.Queries;

/// <summary>
/// Applies a query to a table: finds its attributes, gives the values from a URL their types, and follows paths through relationships. All faults of a query
/// are found here, before it runs.
/// </summary>
public sealed class QueryBinding(DatabaseName database, TableDefinition table, IQueryScope scope)
{
    private const int MaxSteps = 64;
    private const int MaxSortTerms = 32;

    private QueryRules Rules { get; init; } = QueryRules.OfRest;

    private NoteRoom? Room { get; init; }

    /// <exception cref="OperationError">400: a value does not have the type of its attribute. 403: the caller may not read an attribute. 404: an attribute does
    /// not exist.</exception>
    public SearchQuery Bind(RecordQuery query)
    {
        if (query.Sort.Length > MaxSortTerms) throw OperationError.Bad($"A sort has at most {MaxSortTerms} attributes");
        WordBinding.CheckSelection(query, table);
        var binding = new QueryBinding(database, table, scope) { Rules = query.Rules, Room = new NoteRoom() };
        return NearSearch.Complete(new SearchQuery(query.Condition is { } condition ? TestBinding.IncludeUnconverted(binding.Bind(condition), table) : null)
        {
            Sort = [.. query.Sort.Select(binding.Bind)],
            Reverse = query.Reverse,
            Limit = query.Limit,
            Offset = query.Offset,
            MissingLast = query.Rules.MissingLast,
            Explain = query.Explain,
        });
    }

    /// <summary>The distance of the vector at a path from a target.</summary>
    internal DistanceTo Bind(ImmutableArray<string> path, Nearness near)
    {
        path = Checked(path);
        var derived = table.Derived.Find(path[0]);
        if (derived?.Relationship is not null) throw OperationError.Bad($"{path[0]} is a relationship: search its own table for near vectors");
        if (path is [var name] && table.Find(name) is { } attribute && !VectorDeclarations.MayHoldVectors(attribute))
            throw OperationError.Bad($"{name} is declared as no list of numbers, so it has no vectors to compare with a 'target'");
        var measure = near.Measure ?? (path.Length == 1 ? VectorDeclarations.Find(table, path[0]) : null) ?? VectorMeasure.Cosine;
        return new DistanceTo(path, near.Target, measure) { Computed = derived is null ? null : ValueOf(path) };
    }

    private SearchCondition Bind(QueryCondition condition) => condition switch
    {
        QueryCondition.All all => SearchCondition.All(all.Parts.Select(Bind)) with { Tick = scope.Tick },
        QueryCondition.Any any => new SearchCondition.Or([.. any.Parts.Select(Bind)]) { Tick = scope.Tick },
        QueryCondition.Test { Near: { } near } test => Threshold(Bind(test.Path, near), test),
        QueryCondition.Test test => Bind(test.Path, test),
        _ => throw new InvalidOperationException($"No binding for {condition.GetType().Name}."),
    };

    private SearchCondition Bind(ImmutableArray<string> path, QueryCondition.Test test)
    {
        if (FullTextFields.Find(table, path[0]) is { } field) return Bind(field, path, test);
        path = Checked(path);
        if (table.Derived.Find(path[0]) is not { } derived) return TestBinding.OfStored(path, test, table, Rules);
        if (derived.Relationship is not { } relationship)
            return path.Length > 1 ? TestBinding.OfField(path, test, table, Rules, Computed) : Computed(TestBinding.Of(path, test, derived.Type, table, Rules));

        var related = RelatedOf(relationship);
        if (path.Length == 1) throw OperationError.Bad($"{path[0]} is a relationship: compare an attribute of it, as in {path[0]}.{related.Other.PrimaryKey}=…");
        return new SearchCondition.Related(path[0], related, TestBinding.IncludeUnconverted(Within(related).Bind(path[1..], test), related.Other));

        SearchCondition Computed(SearchCondition.Comparison comparison) => SearchCondition.Computed.Of(scope, table, derived, comparison);
    }

    /// <summary>The caller must be allowed to read each attribute that is searched.</summary>
    private SearchCondition.Words Bind(FullTextField field, ImmutableArray<string> path, QueryCondition.Test test)
    {
        foreach (var name in test.Fields) scope.CheckReadable(database, table, name);
        if (test.Fields.IsEmpty && !field.Sources.All(name => scope.MayRead(database, table, name))) throw WordBinding.Hidden(field.Name);
        return WordBinding.Of(path, test, table);
    }

    private static SearchCondition.Near Threshold(DistanceTo distance, QueryCondition.Test test) =>
        test is { Comparator: Comparator.LessThan or Comparator.LessThanEqual, Value: QueryValue.Json { Value.ValueKind: JsonValueKind.Number } bound }
            ? new SearchCondition.Near(distance, bound.Value.GetDouble(), IsInclusive: test.Comparator == Comparator.LessThanEqual)
            : throw OperationError.Bad("A condition with a 'target' has the comparator lt or le, and the greatest distance as its value");

    private SortTerm Bind(QuerySort sort)
    {
        if (sort.Near is { } near) return NearSearch.Term(Bind(sort.Path, near), sort.Descending);
        var path = Checked(sort.Path);
        return table.Derived.Find(path[0]) is null && FormerValues.TypeOf(table, path[0]) is null && TestBinding.RankOf(table, path[0]) is null
            ? new SortTerm(path, sort.Descending) { IsKey = path is [var only] && only == table.PrimaryKey }
            : new SortTerm(path, sort.Descending) { Value = ValueOf(path) };
    }

    /// <summary>
    /// Returns a function that reads the value at a path, which may begin with a derived attribute. If several records are related, it reads the first.
    /// </summary>
    private Func<EncodedRecord, ReadOnlyMemory<byte>> ValueOf(ImmutableArray<string> path)
    {
        if (path is [var name] && TestBinding.RankOf(table, name) is { } rank) return rank;
        if (FormerValues.TypeOf(table, path[0]) is { } type) return record => AttributePath.Within(DeclaredForm.Of(record, path[0], type), path);
        if (table.Derived.Find(path[0]) is not { } derived) return record => AttributePath.TryFind(record, path, out var value) ? value.ToArray() : default;
        if (derived.Relationship is not { } relationship)
            return record => AttributePath.Within(scope.ComputeDeclared(table, derived, record), path);
        var related = RelatedOf(relationship);
        if (path.Length == 1) throw OperationError.Bad($"{path[0]} is a relationship: sort by an attribute of it, as in sort({path[0]}.{related.Other.PrimaryKey})");
        var binding = Within(related);
        var inner = binding.ValueOf(binding.Checked(path[1..]));
        return record => related.Of(record).Select(found => inner(found.Record)).FirstOrDefault();
    }

    /// <summary>The path as the table has it, if the caller may read its first attribute.</summary>
    private ImmutableArray<string> Checked(ImmutableArray<string> path)
    {
        if (path.Length > MaxSteps) throw OperationError.Bad($"A path has at most {MaxSteps} steps");
        if (Rules.JoinsDots && path.Length > 1 && string.Join('.', path) is var dotted && table.Find(dotted) is not null) path = [dotted];
        if (FullTextFields.Find(table, path[0]) is not null) throw WordBinding.OnlyForWords(path[0]);
        scope.CheckReadable(database, table, path[0]);
        return table.Find(path[0]) is not null || table.Derived.Find(path[0]) is not null ? path
            : throw new OperationError(Rules.UnknownStatus, $"{path[0]} is not a defined attribute") { Kind = "HdbError" };
    }

    private RelatedTable RelatedOf(Relationship relationship) =>
        new(relationship, table, scope.Table(relationship.Database, relationship.Table), scope) { OwnerDatabase = database, Room = Room! };

    private QueryBinding Within(RelatedTable related) => new(related.Relationship.Database, related.Other, scope) { Rules = Rules, Room = Room };
}
