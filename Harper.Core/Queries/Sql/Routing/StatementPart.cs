using System.Buffers;
using Harper.Core.Constraints;
using Harper.Core.Records;
using Harper.Core.Routing;
using Harper.Core.Sql.Cells;
using Harper.Core.Sql.Functions;
using Harper.Core.Sql.Nesting;
using Harper.Core.Sql.Planning;
using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Sharing;

/// <summary>
/// The part of a statement that the holders of a routed table run on their records: its filter, and either its groups or the order of its page. It travels as
/// bound expressions, so a holder parses nothing and reads only the attributes that the asker has allowed.
/// </summary>
/// <param name="Fields">The attributes that are read, with their slots.</param>
/// <param name="Now">When the statement began, in milliseconds since 1970.</param>
internal sealed record StatementPart((string Name, int Slot)[] Fields, Expression? Filter, long Now)
{
    private const int MostBytes = 64 << 10;

    /// <summary>So many rows travel in blocks at the cost of one record that a search sends.</summary>
    private const int RowsOfRecord = 32;

    /// <summary>The session in which typed expressions are evaluated. Null if some replica cannot evaluate them.</summary>
    public ISqlSession? Session { get; init; }

    /// <summary>Its <see cref="Bytes"/> may go only to nodes that evaluate typed expressions (ADR 49).</summary>
    public bool IsTyped { get; private init; }

    public Expression[] Keys { get; init; } = [];

    public Call[] Aggregates { get; init; } = [];

    public OrderTerm[] Order { get; init; } = [];

    /// <summary>How many rows of <see cref="Order"/> are needed.</summary>
    public int Keep { get; init; }

    /// <summary>
    /// The page is wanted for each group of <see cref="Keys"/>. Such a page travels behind all else, so a holder of an older release sends every record.
    /// </summary>
    public bool IsOfPartitions { get; init; }

    public ReadOnlyMemory<byte> Bytes { get; private init; }

    /// <summary>This part, if it may go with a search of records. Holders of an earlier release answer that too, and they lack some functions.</summary>
    public StatementPart? ForRecords => !IsTyped && Expressions.SelectMany(each => each.Parts()).Any(IsOnlyForBlocks) ? null : this;

    private IEnumerable<Expression> Expressions => Keys.Concat(Aggregates).Concat(Order.Select(term => term.Value)).Append(Filter).OfType<Expression>();

    /// <summary>For a search of records. Null: the table is not routed, or has no filter that its holders can test better than the search does.</summary>
    public static StatementPart? OfFilter(TablePlan table) => TableReads.IsExact(table) ? null : Of(table)?.Written()?.ForRecords;

    /// <summary>The reading of a table in blocks, with those of its conditions that can travel. Null: an index would leave out nearly all records.</summary>
    /// <param name="left">The conditions that are left to the asker.</param>
    public static StatementPart? OfScan(TablePlan table, out List<Expression> left)
    {
        left = [.. Conditions.Split(table.Filter?.Source)];
        if (Of(table) is not { } all) return null;
        var part = all with { Fields = [.. table.Attributes.Select(each => (each.Key, each.Value))] };
        var travels = left.ToLookup(part.Travels);
        left = [.. travels[false]];
        if (left.Count == 0) return part.Written();
        var tested = travels[true].Where(condition => !IsGuard(condition)).SelectMany(condition => condition.Parts()).OfType<Field>();
        var definition = table.Table.Definition;
        var isNarrow = table.Query.Condition?.Attributes.Except(tested.Select(field => field.Name)).Any(IsSought) == true
            && table.Run.Sizes.Of(table, samples: false) is var size && size.Rows * RowsOfRecord < size.Records;
        return isNarrow ? null : (part with { Filter = Conditions.All(travels[true]) }).Written();

        bool IsSought(string name) =>
            definition.Find(name) is { IsPrimaryKey: true } or { Indexed: true } || definition.Indexes.Any(index => index.Attributes.Contains(name));
    }

    /// <summary>Null: the holders cannot sort for the statement.</summary>
    public static StatementPart? OfPage(SelectPlan plan) =>
        plan is { Tables: [{ Query.Sort.IsEmpty: true } table], Filter: null, Groups: null, Distinct: false, AfterJoins: null, AfterGroups: null }
        && plan is { Sort.Length: > 0, Limit: > 0 and <= BestRecords.MostKept, Offset: <= BestRecords.MostKept } && Of(table) is { } part
            ? (part with
            {
                Order = [.. plan.Values[^plan.Sort.Length..].Zip(plan.Sort, (value, direction) => new OrderTerm(value.Source, direction))],
                Keep = (int)(plan.Offset + plan.Limit.Value),
            }).Written()
            : plan is { Ranked: var (partition, order, keep), Tables: [var only] } && Of(only) is { } whole
            ? (whole with { Keys = partition, Order = order, Keep = keep, IsOfPartitions = true }).Written() : null;

    /// <summary>Null: some expression cannot travel.</summary>
    public static StatementPart? OfWork(TablePlan table, HoldersWork work) =>
        Of(table) is { } part ? (part with { Keys = work.Keys, Aggregates = [.. work.Parts.Select(each => each.Call!)] }).Written() : null;

    /// <summary>Null: the holders cannot add up the groups.</summary>
    public static StatementPart? OfGroups(SelectPlan plan) =>
        plan is { Tables: [var table], Filter: null, AfterJoins: null, Groups: { } groups } && !table.Run.AsksSubtracted && Of(table) is { } part
        && Array.TrueForAll(groups.Aggregates, aggregate => aggregate.Call is { } call && PartialGroups.CanMerge(call))
            ? (part with { Keys = [.. groups.Key.Select(key => key.Source)], Aggregates = [.. groups.Aggregates.Select(each => each.Call!)] }).Written()
            : null;

    /// <exception cref="InvalidDataException">The bytes are no part of a statement.</exception>
    public static StatementPart Read(ReadOnlyMemory<byte> bytes, IExpressionDialect? dialect = null)
    {
        var from = new StoredReader(bytes);
        var (now, keep, fields) = ((long)from.Double(), from.Number(), new (string Name, int Slot)[from.Count()]);
        for (var i = 0; i < fields.Length; i++) fields[i] = (from.Text(), ExpressionCodec.Slot(from.Number()));
        var settings = ExpressionCodec.ReadSettings(ref from);
        var session = settings is null ? null : (dialect as ITypedDialect)?.ImportSession(settings, HolderHost.At(now));
        var codec = new ExpressionCodec(session);
        var filter = codec.Read(ref from);
        var (keys, aggregates, values) = (codec.ReadAll(ref from), codec.ReadAll(ref from), codec.ReadAll(ref from));
        var isOfPartitions = values.Length == 0 && !from.AtEnd;
        if (isOfPartitions) values = codec.ReadAll(ref from);
        var order = new OrderTerm[values.Length];
        for (var i = 0; i < order.Length; i++) order[i] = new OrderTerm(values[i], new Direction(from.Byte() != 0, from.Byte() != 0));
        return new StatementPart(fields, filter, now)
        {
            Keys = keys,
            Aggregates = Array.ConvertAll(aggregates, each => each is Call call && PartialGroups.CanMerge(call) ? call : throw ExpressionCodec.Malformed()),
            Order = order,
            Keep = Math.Min(keep, 2 * BestRecords.MostKept),
            IsOfPartitions = isOfPartitions,
            Bytes = bytes,
            Session = session,
            IsTyped = settings is not null,
        };
    }

    /// <inheritdoc cref="Session"/>
    public static ISqlSession? SessionFor(BoundTable table, SqlRun run) =>
        run.Session is { } session && (run.ReadsOwnShares || run.Host.CanPushDownTyped(table.Source.Database, table.Source.Table)) ? session : null;

    public bool Reads(int slot) => Array.Exists(Fields, field => field.Slot == slot);

    /// <summary>Null: nothing is left to do.</summary>
    public StatementPart? WithoutPage() => Filter is null ? null : (this with { Order = [], Keep = 0, IsOfPartitions = false }).Written();

    private static StatementPart? Of(TablePlan table) =>
        table.Table is { Rows: null, Definition: { IsRouted: true } definition } && table.Table.Slots.Keys.All(name => definition.Derived.Find(name) is null)
            ? new([.. table.Table.Slots.Select(slot => (slot.Key, slot.Value))], table.Filter?.Source, table.Run.Host.Now.ToUnixTimeMilliseconds())
            { Session = SessionFor(table.Table, table.Run) }
            : null;

    /// <summary>Sub-selects, chance and shapes need what only the asker has.</summary>
    private bool Travels(Expression expression) => DepthOf(expression) <= ExpressionCodec.MaxDepth
        && expression.Parts().All(part => TravelsUntyped(part) || (Session is not null && TravelsTyped(part)));

    private bool TravelsUntyped(Expression part) => part switch
    {
        Call { IsTypedLike: true, Detail: null, Arguments: [Field, Literal { Value: string pattern }] } =>
            !pattern.Contains('\\') && PlainPattern.Of(pattern, heedsCase: true) is not null,
        Call call when IsGuard(call) => true,
        Call { Name: KindFunctions.Part or Postgres.PgAggregates.ExactSum } => false,
        Call call => call is { Detail: null, Function: null, Definition: null or { IsVolatile: false, IsLocal: false } },
        Field field => field.Slot < ExpressionCodec.MaxSlots && Array.IndexOf(Fields, (field.Name, field.Slot)) >= 0,
        Literal { Value: object?[] list } => Array.TrueForAll(list, ArrivesUnchanged),
        _ => part is Literal literal && ArrivesUnchanged(literal.Value),
    };

    private static bool TravelsTyped(Expression part) => part switch
    {
        Call { Detail: null, Function: { IsVolatile: false, IsLocal: false, Signature: { } signature } } => signature.Types.All(ExpressionCodec.CanWrite),
        Call { Detail: null, Name: Postgres.PgAggregates.ExactSum } => true,
        Literal { Value: object?[] list } => Array.TrueForAll(list, item => IsExact(item) || ArrivesUnchanged(item)),
        _ => part is Literal literal && IsExact(literal.Value),
    };

    private static bool IsExact(object? value) => value is Postgres.PgValue or System.Numerics.BigInteger;

    private static bool ArrivesUnchanged(object? value) => !(value is double number && number == 0 && double.IsNegative(number))
        && value is null or double or bool or string or SqlDate && Equals(SqlCodec.Decode(SqlCodec.Encode(value)), value);

    /// <summary>The type of a CAST is a list, so a day such as <c>DATE '2020-01-05'</c> has one.</summary>
    private static bool IsOnlyForBlocks(Expression part) =>
        part is Literal { Value: object?[] } || (part is Call call && (IsGuard(call) || call.IsTypedLike || KindFunctions.Has(call.Name)));

    private static bool IsGuard(Expression part) => ExpressionCodec.IsGuard(part);

    /// <summary>A call knows only the depth with which it was written, and binding may have added to that.</summary>
    private static int DepthOf(Expression bound) => 1 + (bound is Call { Arguments: [_, ..] arguments } ? arguments.Max(DepthOf) : 0);

    /// <summary>Null: some expression cannot travel.</summary>
    public StatementPart? Written()
    {
        if (!Expressions.All(Travels) || Array.Exists(Fields, field => field.Slot >= ExpressionCodec.MaxSlots)) return null;
        var bytes = new ArrayBufferWriter<byte>();
        var to = new StoredWriter(bytes);
        to.Double(Now);
        to.Number(Keep);
        to.Number(Fields.Length);
        foreach (var (name, slot) in Fields)
        {
            to.Text(name);
            to.Number(slot);
        }

        var isTyped = Session is not null && Expressions.SelectMany(each => each.Parts()).Any(part => IsOnlyForBlocks(part) || !TravelsUntyped(part));
        var codec = new ExpressionCodec(isTyped ? Session : null);
        codec.WriteSettings(to);
        codec.Write(to, Filter);
        codec.WriteAll(to, Keys);
        codec.WriteAll(to, Aggregates);
        if (IsOfPartitions) codec.WriteAll(to, []);
        codec.WriteAll(to, Array.ConvertAll(Order, term => term.Value));
        foreach (var (_, direction) in Order) to.Bytes([direction.Descending ? (byte)1 : (byte)0, direction.NullsLast ? (byte)1 : (byte)0]);
        return bytes.WrittenCount <= MostBytes ? this with { Bytes = bytes.WrittenMemory, IsTyped = isTyped } : null;
    }
}
