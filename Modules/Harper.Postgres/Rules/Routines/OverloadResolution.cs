using Harper.Core.Schema;

namespace Harper.Core.Sql.Postgres;

/// <summary>One way to read a call.</summary>
/// <param name="Routine">Null for a built-in function.</param>
/// <param name="Parameters">For each argument, the index of its parameter.</param>
/// <param name="Types">For each argument, the declared type that takes it.</param>
/// <param name="IsExpanded">The last arguments are the elements of a VARIADIC parameter.</param>
internal sealed record Overload(PgRoutine? Routine, int[] Parameters, PgType[] Types, bool IsExpanded = false)
{
    /// <summary>What <c>anyelement</c> and <c>anycompatible</c> stand for.</summary>
    public (PgType? Element, PgType? Compatible) Actual { get; init; }
}

/// <summary>Chooses among overloads by PostgreSQL's rules of function type resolution.</summary>
internal sealed class OverloadResolution(PgTerm.Function call, PgType[] given, PgCatalog catalog)
{
    /// <summary>Returns null if the routine cannot take the arguments.</summary>
    public Overload? Match(PgRoutine routine)
    {
        var parameters = routine.Declared.Parameters;
        var inputs = Enumerable.Range(0, parameters.Length).Where(index => parameters[index].IsInput || call.IsProcedure).ToList();
        var positional = given.Length - call.ArgumentNames.Count;
        var isExpanded = !call.IsVariadic && inputs is [.., var last] && parameters[last].Mode == ParameterMode.Variadic && given.Length >= inputs.Count;
        if (isExpanded ? call.ArgumentNames is not [] : given.Length > inputs.Count) return null;
        int[] targets =
        [
            .. Enumerable.Range(0, positional).Select(index => inputs[Math.Min(index, inputs.Count - 1)]),
            .. call.ArgumentNames.Select(name => inputs.Skip(positional).FirstOrDefault(index => parameters[index].Name == name, -1)),
        ];
        if (targets.Contains(-1) || inputs.Except(targets).Any(index => parameters[index].Default is null)) return null;
        var declared = Array.ConvertAll(targets, index =>
            isExpanded && index == inputs[^1] ? RoutineTypes.ElementOf(parameters[index].Type) : parameters[index].Type);
        var types = Array.ConvertAll(declared, type => routine.TypeOf(type, catalog).Base);
        List<PgType> elements = [], compatibles = [];
        foreach (var (from, to, stored) in given.Zip(types, declared).Where(one => one.First != PgType.Unknown))
        {
            if (stored.IsPolymorphic() ? !Fits(from, stored) : !IsImplicit(from, to)) return null;
            if (stored.IsPolymorphic()) (stored.IsCompatibleFamily() ? compatibles : elements).Add(stored.IsPolymorphicArray() ? from.Element! : from);
        }

        if (elements.Exists(type => type.Oid != elements[0].Oid) || PgCasts.Common(compatibles) is not { } common) return null;
        return new Overload(routine, targets, types, isExpanded) { Actual = (elements.FirstOrDefault(), common) };
    }

    /// <param name="matches">In the order of the search path.</param>
    /// <returns>More than one if the call is ambiguous.</returns>
    public List<Overload> Best(List<Overload> matches)
    {
        var left = matches.Where((one, index) => !matches.Where((other, place) => Hides(other, one, place < index)).Any()).ToList();
        left = WithMost(left, (from, to) => from.Oid == to.Oid);
        left = WithMost(left, (from, to) => from.Oid == to.Oid || (to.IsPreferred && to.Category == from.Category));
        if (left.Count > 1 && ByCategories(left) is [_, ..] fitting) left = fitting;
        if (left.Count < 2 || given.Where(type => type != PgType.Unknown).Distinct().ToList() is not [var known]) return left;
        return left.FindAll(one => Array.TrueForAll(one.Types, type => IsImplicit(known, type))) is [var only] ? [only] : left;
    }

    /// <summary>Chooses among overloads that have the same base types. Only an exact match decides, because some expressions lose their domain.</summary>
    public List<Overload> ByDomains(List<Overload> best, Typed[] arguments)
    {
        if (best.Count < 2 || !best.TrueForAll(one => !one.IsExpanded && one.Types.SequenceEqual(best[0].Types))) return best;
        var differing = Enumerable.Range(0, given.Length).Where(index => best.DistinctBy(one => DeclaredType(one, index).Oid).Count() > 1).ToList();
        if (!differing.Exists(index => best.Exists(one => DeclaredType(one, index).HasDomain))) return best;
        var exact = best.FindAll(one => Enumerable.Range(0, given.Length).All(index => DeclaredType(one, index).Oid == arguments[index].DeclaredType.Oid));
        return exact is not [] && differing.TrueForAll(HasKnownType) ? exact
            : throw PgError.NotServed($"choosing among overloads of {call.Name} that differ only in domains", "cast each argument", call.At);

        bool HasKnownType(int index) => arguments[index].Domain is not null || call.Arguments[index] is PgTerm.Constant or PgTerm.Cast
            || (call.Arguments[index] is PgTerm.Named && arguments[index].Origin is { Column.Attribute.Column.HasDomain: false });
    }

    private PgType DeclaredType(Overload overload, int index) =>
        overload.Routine is { } routine ? routine.TypeOf(routine.Declared.Parameters[overload.Parameters[index]].Type, catalog) : overload.Types[index];

    private static bool IsImplicit(PgType from, PgType to) => from.Form == PgForm.Record && to.Form == PgForm.Record
        ? to == PgType.Record || !from.IsComposite || from.Oid == to.Oid
        : PgCasts.PlaceOf(from, to) == CastPlace.Implicit;

    private static bool Fits(PgType actual, RoutineType polymorphic) => polymorphic.Name switch
    {
        "anyarray" or "anycompatiblearray" => actual.Element is not null,
        "anynonarray" or "anycompatiblenonarray" => actual.Element is null,
        "anyenum" => actual.Category == 'E',
        _ => true,
    };

    private static bool Hides(Overload one, Overload other, bool isEarlier) => one.Types.SequenceEqual(other.Types)
        && (one.Routine?.Home == other.Routine?.Home ? !one.IsExpanded && other.IsExpanded : isEarlier);

    private List<Overload> WithMost(List<Overload> all, Func<PgType, PgType, bool> counts) => all.Count < 2 ? all
        : [.. all.GroupBy(one => given.Zip(one.Types, counts).Count(isCounted => isCounted)).MaxBy(group => group.Key)!];

    /// <summary>An untyped constant is a string if any overload takes one. Otherwise all must agree on its category.</summary>
    private List<Overload> ByCategories(List<Overload> all)
    {
        var left = all;
        foreach (var index in Enumerable.Range(0, given.Length).Where(index => given[index] == PgType.Unknown))
        {
            var types = all.ConvertAll(one => one.Types[index]);
            var category = types.Exists(type => type.Category == 'S') ? 'S' : types[0].Category;
            if (category != 'S' && types.Exists(type => type.Category != category)) return [];
            var hasPreferred = types.Exists(type => type.Category == category && type.IsPreferred);
            left = left.FindAll(one => one.Types[index].Category == category && one.Types[index].IsPreferred == hasPreferred);
        }

        return left;
    }
}
