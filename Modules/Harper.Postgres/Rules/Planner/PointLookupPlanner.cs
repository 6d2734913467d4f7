using Harper.Core.Constraints;
using Harper.Core.Schema;
using Harper.Core.Sql.Functions;
using Harper.Core.Sql.Nesting;
using Harper.Core.Sql.Planning;
using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Postgres;

/// <summary>Looks for an order of a query's sources in which the conditions give each one a whole unique key.</summary>
internal sealed class PointLookupPlanner(PgLowering statement)
{
    private const int MaxSources = 8;

    private readonly OrderedDictionary<string, PointSource> _sources = [];
    private readonly Formulas _formulas = new(statement.Run);
    private int _width;

    /// <summary>Returns null if the query may have several rows, or has a subquery, an aggregate or a window.</summary>
    public static PointLookup? Plan(SelectStatement query, PgLowering statement)
    {
        if (query is not { With: [], From.Count: <= MaxSources, DistinctOn: [], GroupBy: [], Having: null, Offset: 0, Limit: not 0 }) return null;
        if (query.OrderBy.Exists(term => term.Value is Call) || query.From.Exists(source => source.Join.HasFlag(JoinKind.Right))) return null;
        return new PointLookupPlanner(statement).Plan(query);
    }

    /// <summary>The value that one of these conditions requires of a column, if any.</summary>
    public static Expression? KeyIn(IEnumerable<Expression> conditions, string alias, string column, Func<Expression, bool> isKnown)
    {
        foreach (var condition in conditions)
        {
            if (condition is not Call { Name: "=", Arguments: [var left, var right] }) continue;
            if (IsColumn(left) && isKnown(right)) return right;
            if (IsColumn(right) && isKnown(left)) return left;
        }

        return null;

        bool IsColumn(Expression side) => side is Column { Table: [var table] } named && table == alias && named.Name == column;
    }

    /// <summary>Whether no two rows share the values of an index's columns at any time, unless a merge has duplicated them.</summary>
    public static bool IsKey(IndexDeclaration index) =>
        index is { IsUnique: true, IsValid: true, Where: null, Deferral: Deferral.NotDeferrable } && index.Parts.All(part => part.Column is not null);

    private PointLookup? Plan(SelectStatement query)
    {
        var inner = query.From.Where(source => source.Join == JoinKind.Inner);
        List<Expression> conditions = [.. inner.SelectMany(source => Conditions.Split(source.On)), .. Conditions.Split(query.Where)];
        while (_sources.Count < query.From.Count)
            if (!query.From.Exists(source => TryAdd(source, conditions))) return null;
        if (!conditions.TrueForAll(IsComputable) || !query.Items.TrueForAll(item => IsComputable(item.Value))) return null;
        var condition = Conditions.All(conditions) is { } all ? Compile(all) : null;
        var values = query.Items.Select(item => Compile(item.Value)).ToArray();
        var first = query.From is [var target, ..] ? _sources[target.Alias!] : null;
        return new PointLookup(statement, [.. _sources.Values], first, condition, values, _width);
    }

    private bool TryAdd(TableSource source, List<Expression> conditions)
    {
        if (source.Alias is not { } alias || _sources.ContainsKey(alias)) return false;
        var isLeft = source.Join == JoinKind.Left;
        if (SourceOf(source, alias, isLeft ? [.. Conditions.Split(source.On)] : conditions) is not { } found) return false;
        _sources.Add(alias, found);
        if (!isLeft) return true;
        if (source.On is { } on && IsComputable(on)) found.LeftJoinOn = Compile(on);
        else _sources.Remove(alias);
        return found.LeftJoinOn is not null;
    }

    private PointSource? SourceOf(TableSource source, string alias, List<Expression> conditions)
    {
        if (source.Rows is ValuesList { Rows: [var row] })
            return _sources.Count == 0 && row.TrueForAll(IsComputable) ? new PointSource.Values(_formulas.Of(row), source.Columns) : null;
        if (statement.Locked.TryGetValue(alias, out var locked))
            return Plan(locked.Query, statement) is { } inner ? new PointSource.Locked(statement, inner, locked.Locking) : null;
        if (!statement.Uses.TryGetValue(alias, out var use)) return null;
        if (use.RowsAtHand is not null) return new PointSource.Written(use);
        if (use.Table is not { Definition.Declaration: { } declared } table) return null;
        if (KeyOf(table.Definition.PrimaryKey) is { } key) return new PointSource.PrimaryKey(statement, table, [Compile(key)]);
        foreach (var index in declared.Indexes.Where(IsKey))
        {
            var parts = index.Parts.Select(part => KeyOf(part.Column!)).OfType<Expression>().ToArray();

            // Under local constraints each execution first looks for duplicates, so it must know the key before it reads any row.
            var isUnique = declared.Placement.HasLocalConstraints ? !Array.Exists(parts, part => part is Column) : declared.Placement.IsByCluster;
            if (parts.Length == index.Parts.Length && isUnique)
                return new PointSource.UniqueIndex(statement, table, new RowLookup(declared, index.Parts), Array.ConvertAll(parts, Compile));
        }

        return null;

        // Other types can store equal values in several forms.
        Expression? KeyOf(string name) => table.Find(name) is { IsTrusted: true, IsDirect: true, Type.Form: PgForm.Whole or PgForm.Text or PgForm.Uuid }
            ? KeyIn(conditions, alias, name, value => value is not Call && IsComputable(value)) : null;
    }

    /// <summary>Whether a value needs nothing but the sources that have been added.</summary>
    private bool IsComputable(Expression value) => value switch
    {
        Column { Table: [var alias], Name: not null } => _sources.ContainsKey(alias),
        Call { Function: null } call when Aggregates.Is(call) || WordFunctions.Has(call.Name) || !Formulas.Knows(call) => false,
        Call { Detail: null } call => Array.TrueForAll(call.Arguments, IsComputable),
        _ => value is Literal or Placeholder,
    };

    private Formula Compile(Expression value) => _formulas.Of(value.Replace(part =>
    {
        if (part is not Column { Table: [var alias], Name: { } name }) return null;
        var columns = _sources[alias].Columns;
        if (!columns.Exists(column => column.Name == name)) columns.Add((name, _width++));
        return new Field(part.At, 0, columns.Find(column => column.Name == name).Slot, name, null) { SqlType = part.SqlType };
    }));
}
