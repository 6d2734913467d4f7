using System.Collections.Immutable;
using Harper.Core.Reading;
using Harper.Core.Schema;
using Harper.Core.Storage.Layout;

namespace Harper.Core.Search;

/// <summary>The plans that take more from an index than keys: its order, its count, or its values.</summary>
internal sealed partial class PlanChoices
{
    private static readonly SortPlace[] Places = [SortPlace.Single, SortPlace.Other, SortPlace.Missing];

    /// <summary>The survey of an attribute, or else an empty one, which the next plan that is added assumes.</summary>
    private AttributeSurvey Survey(AttributeDefinition attribute)
    {
        if (Known(attribute) is { } known) return known;
        _assumed.Add(attribute);
        return new AttributeSurvey(attribute) { Since = 0 };
    }

    private AttributeSurvey? Known(AttributeDefinition attribute)
    {
        var known = _store.State.Surveys.Known(attribute, _store.Commits);
        if (known is not null) Surveys.Add(known);
        return known;
    }

    /// <summary>What it costs to walk entries in the wanted order until the answer is complete.</summary>
    /// <param name="each">What a record costs beyond its entry.</param>
    private double Walking(double entries, double each, bool isFiltered)
    {
        var walked = entries * Share;
        var skipped = isFiltered ? 0 : _query.IsCounted ? walked : Math.Min(walked, _query.Offset);
        return (walked * Costs.Entry) + ((walked - skipped) * each);
    }

    private void AddEntries(AccessPath.Entries path, SearchCondition? filter, double entries, bool descending, bool turnsTies, bool isInOrder = true)
    {
        var plan = PlanOf(path, filter, descending) with { TurnsTies = turnsTies };
        var each = EachOf(path, entries) + Costs.Testing(filter);
        Add(isInOrder ? plan : Sorted(plan), Costs.Seek * path.Parts.Length, entries * (Costs.Entry + each), Walking(entries, each, filter is not null));
    }

    private double EachOf(AccessPath.Entries path, double entries) =>
        path.Cover is not null ? Costs.Cover : path.Parts is [{ IsPoint: true }] ? Costs.FetchInOrder(entries, _rows) : Costs.Fetch;

    /// <summary>Calls back with the path over the plain entries of an attribute's index, and again with one that reads no record, if there is one.</summary>
    private void WithEntries(
        AttributeDefinition attribute, ImmutableArray<Stretch> parts, SearchCondition? bound, Action<AccessPath.Entries, SearchCondition?, ValueKinds> add)
    {
        var survey = Survey(attribute);
        var kinds = survey.Kinds;
        if ((kinds & ValueKinds.Unsure) != 0) return;
        var filter = bound is not null && KeySources.IsProven(bound, kinds) ? Without([bound]) : _query.Condition;
        var path = new AccessPath.Entries(_store, parts)
        {
            MayExpire = (kinds & ValueKinds.Expiring) != 0,
            IsWhole = bound is null && (kinds & (ValueKinds.Missing | ValueKinds.Others)) == 0,
        };
        add(path, filter, kinds);
        _assumed.Clear();
        if (_query.Needs is not { } needs || (_query.IsCounted && filter is null)) return;
        var key = _store.Table.Find(_store.Table.PrimaryKey)!;
        var (needsValue, needsKey) = (false, false);
        foreach (var name in needs.Concat(filter?.Attributes ?? []).Concat(_terms?.Where(term => !term.IsKey).Select(term => term.Path[0]) ?? []))
        {
            if (name != attribute.Name && name != key.Name) return;
            (needsValue, needsKey) = (needsValue || name == attribute.Name, needsKey || name == key.Name);
        }

        // A computed term may read any attribute.
        if (!_query.Sort.IsEmpty && _query.Sort.Any(term => term.Value is not null)) return;
        survey = Survey(attribute);
        var cover = new IndexCover(needsValue ? survey : null, needsKey ? Survey(key) : null);
        if (cover.IsSure) add(path with { Cover = cover }, filter, kinds);
        _assumed.Clear();
    }

    /// <summary>The entries of one attribute, where their own order does no harm.</summary>
    private void AddAlone(KeySource source, double size)
    {
        var isInOrder = _terms is [] && (_query.AnyOrder || source.Stretches is [{ IsPoint: true }]);
        var isSorted = !isInOrder && !_query.Sort.IsEmpty && _terms is not [];
        if (!(isInOrder || isSorted) || (_query.Needs is null && _query.Offset == 0)) return;
        var parts = source.Stretches.Sort((one, other) => one.From.AsSpan().SequenceCompareTo(other.From));
        if (parts.IsEmpty || parts.Zip(parts.Skip(1)).Any(pair => pair.First.To.AsSpan().SequenceCompareTo(pair.Second.From) > 0)) return;
        WithEntries(source.Attribute!, parts, source.Conditions[0], (path, filter, kinds) =>
        {
            if (_query.IsCounted && filter is null && size > 0.6 * _rows && parts is [var only]
                && (kinds & (ValueKinds.Missing | ValueKinds.Others | ValueKinds.Expiring)) == 0 && only.From.AsSpan().SequenceCompareTo(only.To) < 0)
            {
                var all = _store.Of(source.Attribute!, default);
                path = path with { Parts = [all with { To = only.From }, all with { From = only.To }], IsComplement = true };
                size = Math.Max(0, _rows - size);
            }

            AddEntries(path, filter, size, _keysDescend, turnsTies: false, isInOrder);
        });
    }

    /// <summary>The range of the rules in its own order, without the records that are skipped or that the index can stand in for.</summary>
    private void AddRuleEntries()
    {
        if (_terms is [] || _rule.Path is not AccessPath.IndexScan scan || (_query.Needs is null && _query.Offset == 0)) return;
        var stretch = _store.Of(scan.Attribute, scan.Range);
        var bound = _sources.All.Find(source => source.Stretches is [var only] && only.From.SequenceEqual(stretch.From) && only.To.SequenceEqual(stretch.To));
        if (bound is null) return;
        WithEntries(scan.Attribute, [stretch], bound.Conditions[0], (path, filter, _) => AddEntries(path, filter, _sizes.Of(stretch), _rule.Descending, false));
    }

    private void AddOrders(ImmutableArray<SortTerm> all)
    {
        if (all.IsEmpty) return;
        ImmutableArray<SortTerm> terms = [.. all.TakeWhile(term => !term.IsKey)];
        var descending = terms[0].Descending;
        foreach (var matched in terms[0].Path is [var first] ? _sources.ForOrderBy(first) : [])
        {
            if (DeclaredIndexes.InOrder(matched, _store.Table, terms, _query.MissingLast) is not { } parts) continue;
            var size = matched.Source.Conditions.IsEmpty ? _rows : _sizes.Of(matched.Source);
            AddEntries(new AccessPath.Entries(_store, parts), Without(matched.Proven), size, descending, turnsTies: descending != _keysDescend);
        }

        if (terms[0] is { Path: [var name], Value: null } && _store.Table.Find(name) is { Indexed: true, IsPrimaryKey: false } attribute)
            AddOrder(attribute, all, sortsTies: terms.Length > 1);
    }

    /// <summary>The single values in the order of their index, and before or after them the records with other values and those with none.</summary>
    private void AddOrder(AttributeDefinition attribute, ImmutableArray<SortTerm> terms, bool sortsTies)
    {
        var order = ValueOrder.Of(terms[0], _query.MissingLast);
        var bound = _sources.Parts.OfType<SearchCondition.Comparison>()
            .Where(part => part.Path[0] == attribute.Name && part.Operand.Class != ValueClass.Other && KeySources.RangesOf(part) is [_])
            .MinBy(part => _sizes.Of(_store.Of(attribute, ValueRanges.Of(part)!.Value)));
        var range = bound is null ? ValueRanges.All : ValueRanges.Of(bound)!.Value;
        var stretch = _store.Of(attribute, range);
        var (size, turnsTies) = (SizeOf(stretch, range), order.Descending != _keysDescend);

        // The range of a search also has the lists that match, which wait until its end.
        var placed = bound is null ? AllOf(_sources.Parts.Prepend(new SearchCondition.Placed(attribute.Name, order, SortPlace.Single))) : _query.Condition;
        var scan = PlanOf(new AccessPath.IndexScan(attribute, range with { TurnsTies = turnsTies && !sortsTies }), placed, order.Descending) with
        {
            Order = new WantedOrder(attribute, terms, _keysDescend) { SortsTies = sortsTies },
            TurnsTies = turnsTies && !sortsTies,
        };
        var reading = size * (Costs.Entry + Costs.Fetch + Costs.Testing(placed) + (sortsTies ? Costs.Sort : turnsTies ? Costs.Seek : 0));

        // A value may be shared by many records, all of which are read before the first is given.
        var ties = sortsTies ? Math.Min(reading, LongestRun(stretch, order.Descending) * Costs.Fetch) : 0;
        AddParts(scan, Known(attribute), ties, reading, reading * Share);
        if (Known(attribute) is null && bound is null) AddParts(scan, Survey(attribute), ties, reading, reading * Share);
        if (sortsTies) return;
        WithEntries(attribute, [stretch], bound, (path, filter, _) =>
        {
            var each = EachOf(path, size) + Costs.Testing(filter);
            var plan = PlanOf(path, filter, order.Descending) with { TurnsTies = turnsTies };
            AddParts(plan, Survey(attribute), 0, size * (Costs.Entry + each), Walking(size, each, filter is not null));
        });

        void AddParts(SearchPlan singles, AttributeSurvey? survey, double start, double whole, double early)
        {
            SearchPlan? next = null;
            foreach (var place in bound is null ? Places.OrderByDescending(order.RankOf).ToArray() : [SortPlace.Single])
            {
                if (place == SortPlace.Single)
                {
                    next = singles with { Then = next };
                    continue;
                }

                // SQL takes NaN for missing, which a survey counts among the other values.
                if (survey?.Has(place == SortPlace.Other ? ValueKinds.Others : ValueKinds.Missing | ValueKinds.Others) == false) continue;
                var keys = survey?.OddKeys();
                AccessPath path = keys is null ? new AccessPath.KeyScan(ValueRanges.All) : new AccessPath.Gathered(_store, [new KeySource([], [], [.. keys])]);
                var isSorted = sortsTies || place == SortPlace.Other;
                var filter = AllOf(_sources.Parts.Prepend(new SearchCondition.Placed(attribute.Name, order, place)));
                next = PlanOf(path, filter, _keysDescend) with { SortInMemory = isSorted ? terms : [], Then = next };
                var cost = keys is null ? _rows * Costs.Row : keys.Length * Costs.Fetch;

                // Records without a value that are too many to keep are soon met by a scan.
                var met = keys is null && survey is not null && !isSorted ? Math.Min(1, Share * _rows / AttributeSurvey.MaxOddKeys) : 1;
                if (order.RankOf(place) < 0) start += cost * met;
                else if (Share == 1) start += cost;
            }

            var cheapest = Costs.Seek + start + early;
            var worst = _query.Condition is null ? cheapest : Costs.Seek + start + whole;
            All.Add(new PlanChoice(next!, cheapest, worst, [.. _assumed.Distinct()]) { Streams = true });
            _assumed.Clear();
        }
    }

    /// <summary>About how many entries have the value with which a walk begins.</summary>
    private double LongestRun(Stretch stretch, bool descending)
    {
        using var cursors = new StoreCursors(_store);
        var walk = new EntryWalk(cursors.Of(stretch), stretch, descending);
        if (!walk.MoveNext()) return 0;
        var value = walk.Entry[..stretch.KeyAt(walk.Entry)].ToArray();
        return _sizes.Of(stretch with { From = value, To = StoreKeys.After(value) });
    }
}
