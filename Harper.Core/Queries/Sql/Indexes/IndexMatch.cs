using Harper.Core.Search;
using Harper.Core.Sql.Nesting;
using Harper.Core.Sql.Syntax;
using Harper.Core.Storage.Layout;

namespace Harper.Core.Sql.Indexes;

/// <summary>The ranges of an ordered index that contain all rows which pass some conditions.</summary>
internal sealed class IndexMatch
{
    /// <summary>Lists for several columns multiply. Beyond so many combinations, later columns no longer narrow the ranges.</summary>
    private const int MaxRanges = 4096;

    private readonly IReadOnlyList<Expression> _conditions;
    private readonly IndexConstraint?[] _constraints;
    private readonly IndexConstraint.AllOf _all;
    private readonly ExpressionMatcher _matcher;

    private IndexMatch(TableIndex index, IReadOnlyList<Expression> conditions, ExpressionMatcher matcher)
    {
        (Index, _conditions, _matcher) = (index, conditions, matcher);
        var tests = Array.ConvertAll(index.Columns, column => new ColumnTests(column, matcher));
        _constraints = [.. conditions.Select(condition => IndexConstraint.Of(condition, tests))];
        _all = new IndexConstraint.AllOf([.. _constraints.OfType<IndexConstraint>()]);
        Keys = [.. index.Columns.Select((_, column) => _all.KeysOf(column, []))];

        for (var combinations = 1L; BoundColumns < Keys.Length && Keys[BoundColumns] != KeySet.All;)
        {
            var ranges = Keys[BoundColumns].Ranges;
            if ((combinations *= ranges.Count) > MaxRanges && BoundColumns > 0 && ranges.Count > 1) break;
            BoundColumns++;
            if (!ranges.TrueForAll(KeySet.IsPoint)) break;
        }
    }

    public TableIndex Index { get; }

    /// <summary>The keys that each column can have.</summary>
    public KeySet[] Keys { get; }

    /// <summary>How many columns bound every range: those that are compared for equality, and one more.</summary>
    public int BoundColumns { get; }

    /// <summary>False if the ranges have all rows of the table.</summary>
    public bool IsSelective => BoundColumns > 0 || Index.Bound.Predicate is not null;

    public IndexSpans Spans => field ??= BuildSpans();

    /// <summary>The conditions that narrow the ranges.</summary>
    public IEnumerable<Expression> Used => _conditions.Where((_, at) => Narrows(_constraints[at]));

    /// <summary>Some condition may reject any number of the rows in the ranges.</summary>
    public bool HasFilter => _conditions.Where((condition, at) => !Narrows(_constraints[at]) && !FollowsFromPredicate(condition)).Any();

    /// <summary>Every row in the ranges passes the conditions, so entries can be counted or skipped without their rows.</summary>
    public bool IsExact => Index.Table.KeepsItsTypes && _conditions.Index().All(each =>
        (_constraints[each.Index] is IndexConstraint.OnColumn { Allowed.IsExact: true } test && Narrows(test)) || FollowsFromPredicate(each.Item));

    /// <summary>Null if the index may lack a row that passes the conditions.</summary>
    public static IndexMatch? Of(TableIndex index, IReadOnlyList<Expression> conditions, ExpressionMatcher matcher)
    {
        if (index.IsInverted || !HasAllRows(index, conditions, matcher)) return null;
        var match = new IndexMatch(index, conditions, matcher);
        return index.Stored is null && match.Keys[0].Contains(index.Columns[0].NullKey) ? null : match;
    }

    public static bool HasAllRows(TableIndex index, IReadOnlyList<Expression> conditions, ExpressionMatcher matcher) =>
        index.Bound.Predicate is not { } predicate || new PredicateProof(index.Bound, matcher).Implies(conditions, predicate);

    /// <summary>A merge can violate NOT NULL.</summary>
    public bool MayBeNull(int column) =>
        (Index.Columns[column].IsNullable || !Index.Table.KeepsItsTypes || Index.Table.HasLocalConstraints)
        && Keys[column].Contains(Index.Columns[column].NullKey);

    private bool Narrows(IndexConstraint? constraint) => constraint switch
    {
        null => false,
        IndexConstraint.OnColumn one => one.Column < BoundColumns,
        _ => BoundColumns > 0 && constraint.LastColumn <= BoundColumns,
    };

    private bool FollowsFromPredicate(Expression condition) =>
        Index.Bound.Predicate is { } predicate && new PredicateProof(Index.Bound, _matcher).Implies([.. Conditions.Split(predicate)], condition);

    private IndexSpans BuildSpans()
    {
        List<(byte[] Start, byte[] End)> ranges = [];
        List<byte[]> values = [];
        var budget = MaxRanges;
        AddRanges([], Keys[0]);
        return Index.SpansOf(KeySet.Of(ranges), arePoints: BoundColumns == Keys.Length && Keys[^1].Ranges.TrueForAll(KeySet.IsPoint));

        // The first and the last value of a range are narrowed by the next column too, which row comparisons need.
        void AddRanges(byte[] prefix, KeySet keys)
        {
            foreach (var range in keys.Ranges)
            {
                var (start, end) = range;
                if (start is [.., 0, 0] && TryAddValue(prefix, start)) start = StoreKeys.After(start);
                if (end is [.. var head, 0, 1] && !KeySet.IsPoint(range) && TryAddValue(prefix, [.. head, 0, 0])) end = [.. head, 0, 0];
                ranges.Add(([.. prefix, .. start], [.. prefix, .. end]));
            }
        }

        bool TryAddValue(byte[] prefix, byte[] value)
        {
            var next = values.Count + 1;
            if (next > _all.LastColumn || (next >= BoundColumns && budget < 0)) return false;
            values.Add(value);
            var keys = budget < 0 ? Keys[next] : _all.KeysOf(next, values);
            budget -= Math.Max(1, keys.Ranges.Count);
            if (keys != KeySet.All) AddRanges([.. prefix, .. value], keys);
            values.RemoveAt(values.Count - 1);
            return keys != KeySet.All;
        }
    }
}
