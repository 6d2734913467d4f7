using System.Linq.Expressions;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;

namespace Harper.Client;

/// <summary>
/// Reads the elements of a query. The node sends only the attributes, keys and aggregates that they need, and the program puts these together.
/// </summary>
internal sealed class Projection : ExpressionVisitor
{
    private readonly ParameterExpression _row = Expression.Parameter(typeof(object[]));
    private readonly List<(string Name, NodeValue Value)> _columns = [];
    private readonly Plan _plan;
    private bool _needsRecord;

    private Projection(Plan plan) => _plan = plan;

    public static IAsyncEnumerable<T> Read<T>(Plan plan)
    {
        if (plan.Shape == plan.Record && plan.Record.Type == typeof(T)) return Rows(plan, null, plan.Table.Client.Json.Info<T>());
        var projection = new Projection(plan);
        var body = Expression.Convert(projection.Visit(plan.Shape)!, typeof(object));
        if (projection._needsRecord)
        {
            var whole = Expression.Parameter(typeof(object));
            var shape = new Inliner(plan.Record, Expression.Convert(whole, plan.Record.Type)).Visit(plan.Shape);
            var fromRecord = Expression.Lambda<Func<object?, object?>>(Expression.Convert(shape, typeof(object)), whole).Compile();
            var neverNull = SqlRows.NeverNull(plan.Table.Type);
            return Rows(plan, null, PlainJson.Default.JsonElement).Select(row => (T)fromRecord(SqlRows.ToObject(row, plan.Table.Type, neverNull))!);
        }
        var make = Expression.Lambda<Func<object?[], object?>>(body, projection._row).Compile();
        return projection.Values().Select(values => (T)make(values)!);
    }

    /// <summary>Asks for one key, or one number of a group.</summary>
    public static Task<bool> AnyAsync(Plan plan, CancellationToken cancellation) =>
        new Projection(plan.Unordered().Take(1)).Values().AnyAsync(cancellation).AsTask();

    public static Task<T> TotalAsync<T>(Plan plan, string name, CancellationToken cancellation)
    {
        var (statement, result) = plan.Total(name, typeof(T));
        return plan.Table.ReadAsync<JsonElement>(statement.ToRead(plan.Table.Client), cancellation)
            .Select(row => (T)result.Read(row.GetProperty("v"))!).SingleAsync(cancellation).AsTask();
    }

    /// <summary>The records of a search for near vectors, each with its distance.</summary>
    public static IAsyncEnumerable<(JsonObject Record, double Distance)> WithDistances(Plan plan) =>
        plan.IsEmpty ? AsyncEnumerable.Empty<(JsonObject, double)>()
        : plan.Table.ReadAsync<JsonObject>(plan.Search.ToOperation(plan.Table), default).Select(record =>
        {
            var distance = (double?)record[Search.Distance] ?? throw new NotSupportedException("This node is too old to search for near vectors");
            record.Remove(Search.Distance);
            return (record, distance);
        });

    public override Expression? Visit(Expression? node) => node switch
    {
        NodeValue value => Column($"c{_columns.Count}", value),
        MethodCallExpression { Method.Name: "Count" or "LongCount" or "Sum" or "Average" or "Min" or "Max" or "Any" or "All" or "Contains" } call
            when SqlSequences.IsOfFramework(call) && SqlSequences.IsOfGroup(call) =>
            Effects.AreIn(call) ? throw SqlReader.Refused(call, "it has effects") : Visit(_plan.Reader.Value(Simplifier.Apply(call))),
        NodeGroup => throw new NotSupportedException(
            "A node gives the keys and aggregates of groups, as in Select(group => new { group.Key, Count = group.Count() }). "
            + "To fetch their records, call AsAsyncEnumerable() before GroupBy"),
        MemberExpression member when member.Expression == _plan.Record && _plan.Table.Type.Find(member.Member.Name) is { } property
            && IsReadAlone(member.Member, property) => Column(property.Name, SqlReader.Column(property)),
        _ => base.Visit(node),
    };

    protected override Expression VisitParameter(ParameterExpression node)
    {
        _needsRecord |= node == _plan.Record;
        return node;
    }

    /// <summary>A property with code gives what it computes from the record, and not what was stored when the record was last written whole.</summary>
    private static bool IsReadAlone(MemberInfo member, JsonPropertyInfo property) =>
        (property.Set is not null || property.AssociatedParameter is not null) && property.NumberHandling is null && Members.IsPlain(member);

    /// <param name="columns">Null: whole records.</param>
    private static IAsyncEnumerable<T> Rows<T>(Plan plan, List<(string Name, NodeValue Value)>? columns, JsonTypeInfo<T> type)
    {
        if (plan.IsEmpty) return AsyncEnumerable.Empty<T>();
        if (plan.Search.IsNear) return WithDistances(plan).Select(near => near.Record.Deserialize(type)!);
        if (!plan.IsSql) return plan.Table.ReadAsync<T>(plan.Search.ToOperation(plan.Table, columns?.Select(column => column.Name)), default);
        var selected = columns is null ? $"*" : SqlText.Join(", ", columns.Select(SqlText (column) => $"{column.Value.Sql} AS {SqlText.Name(column.Name)}"));
        var statement = plan.Statement(selected);
        return statement.MayFail && plan.Search.Limit != 1 ? TriedRows<T>(plan.Table.Client, statement) : SqlRows.Read<T>(plan.Table.Client, statement);
    }

    /// <summary>The program can take over only before the first row, so the node first runs the statement to its end without sending any.</summary>
    private static async IAsyncEnumerable<T> TriedRows<T>(
        HarperClient client, SqlText statement, [EnumeratorCancellation] CancellationToken cancellation = default)
    {
        await SqlRows.Read<JsonElement>(client, $"SELECT COUNT(*) AS v FROM ({statement}) AS s").CountAsync(cancellation).ConfigureAwait(false);
        await foreach (var row in SqlRows.Read<T>(client, statement).WithCancellation(cancellation).ConfigureAwait(false)) yield return row;
    }

    private IAsyncEnumerable<object?[]> Values()
    {
        var key = _plan.Table.Key;
        if (_columns.Count == 0)
            _columns.Add(_plan.IsGrouped ? ("c", _plan.Reader.Made($"COUNT(*)", typeof(long))) : (key.Name, SqlReader.Column(key).As(typeof(object))));
        return NarrowRows().Select(row => _columns.Select(column => ValueOf(row, column.Name, column.Value)).ToArray());
    }

    /// <summary>A node refuses to select an attribute that no record has had yet, or that the role may not read. The records are then read whole.</summary>
    private IAsyncEnumerable<JsonElement> NarrowRows() => Rows(_plan, _columns, PlainJson.Default.JsonElement).OrElse(
        refusal => !_plan.IsGrouped && !SqlNumbers.IsGivenUp(refusal)
            && (refusal.Status == 403 || (_plan.IsSql ? refusal.Status == 400 : refusal.Message.Contains("unknown attribute", StringComparison.Ordinal))),
        () => Rows(_plan, null, PlainJson.Default.JsonElement));

    private object? ValueOf(JsonElement row, string name, NodeValue column)
    {
        if (!row.TryGetProperty(name, out var value) && column.Json.PropertyNameCaseInsensitive)
            value = row.EnumerateObject().Where(one => one.Name.Equals(name, StringComparison.OrdinalIgnoreCase)).Select(one => one.Value).LastOrDefault();
        if (value.ValueKind is not (JsonValueKind.Null or JsonValueKind.Undefined)) return column.Read(value);
        var property = _plan.IsGrouped ? null : _plan.Table.Type.Stored().FirstOrDefault(stored => stored.Name == name && !stored.IsSetNullable);
        return (property is null ? null : SqlRows.InitialValue(_plan.Table.Type, property)) ?? column.Read(value);
    }

    private UnaryExpression Column(string name, NodeValue value)
    {
        if (!_columns.Exists(column => column.Name == name)) _columns.Add((name, value));
        return Expression.Convert(Expression.ArrayIndex(_row, Expression.Constant(_columns.FindIndex(column => column.Name == name))), value.Type);
    }
}
