using System.Runtime.CompilerServices;
using Harper.Core.Constraints;
using Harper.Core.Operations;
using Harper.Core.Schema;
using Harper.Core.Sql.Planning;
using Harper.Core.Sql.Syntax;
using Harper.Core.Values;

namespace Harper.Core.Sql.Postgres;

/// <summary>Computes the declared expressions of tables, by the code that computes those of statements.</summary>
/// <param name="beginValue">Comes before each value, whose time the host bounds.</param>
internal sealed class RowExpressions(ISqlHost host, PgSettings settings, DateTimeOffset began, Action beginValue) : IExpressions, ISequenceCalls
{
    /// <summary>A tree can be shared, but a formula has the time of its transaction as a constant.</summary>
    private static readonly ConditionalWeakTable<string, PgTerm> Parsed = [];

    private readonly Dictionary<TableDeclaration, Dictionary<(string Text, ColumnType? Type), Compiled>> _compiled = new(ReferenceEqualityComparer.Instance);
    private readonly SqlRun _run = new(host, new SqlText(""), 0) { IsTyped = true };
    private Func<string, long>? _next;

    private PgContext Context => field ??= new(host, settings, began) { Sequences = this };

    public static PgTerm Parse(string expression) => Parsed.GetValue(expression, StoredText.Parse);

    public ReadOnlyMemory<byte> Compute(TableDeclaration table, string expression, ColumnType? type, in EncodedRecord row, Func<string, long>? next = null)
    {
        try
        {
            beginValue();
            _run.BeginRow();
            if (!_compiled.TryGetValue(table, out var known)) _compiled[table] = known = [];
            if (!known.TryGetValue((expression, type), out var compiled)) known[(expression, type)] = compiled = Compile(table, expression, type);
            var values = new object?[compiled.Columns.Count];
            for (var slot = 0; slot < values.Length; slot++)
            {
                var column = compiled.Columns[slot];
                values[slot] = SqlCodec.Decode(StoredValues.In(row, column.Name).Span) is { } stored ? column.Read(stored) : null;
            }

            _next = next;
            var encoded = SqlCodec.Encode(compiled.Result.Stored(compiled.Formula(values), compiled.Result.Type, Context));
            return (type is null ? compiled.Result.Attribute.Column!.KeyOf(encoded) : encoded).ToArray();
        }
        catch (OperationError error) when (error.Sql is { At: not null, State: var state })
        {
            // The place is one in the declaration, and not in the client's statement.
            throw PgError.Of(state, error.Message);
        }
        catch (Exception failure) when (failure is InvalidCastException or FormatException or ArithmeticException or ArgumentException or TimeoutException)
        {
            // No expression may stop the writer of a database.
            throw PgError.Of("22000", $"{expression} of table \"{table.Name}\" cannot be computed for this row: {failure.Message}");
        }
    }

    public long Next(PgCatalog catalog, PgName[] sequence) =>
        _next is null ? throw PgError.NotServed("nextval outside the default of an agreed table")
        : sequence is [.., { Value: var schema }, _] && schema != settings.Database && schema != PgCatalog.PublicName
            ? throw PgError.NotServed("a default that draws from a sequence of another schema")
        : _next(sequence[^1].Value);

    public long Set(PgCatalog catalog, PgName[] sequence, long value, bool isGiven) => throw OnlyInStatements("setval");

    public long Current(PgCatalog catalog, PgName[]? sequence) => throw OnlyInStatements(sequence is null ? "lastval" : "currval");

    private static OperationError OnlyInStatements(string function) => PgError.NotServed($"{function} in a default, a check or an index");

    private PgColumn ColumnOf(string name, ColumnType type) =>
        new(new AttributeDefinition(0, name).As(type), isComputed: false, () => Sorts.None) { Schema = settings.Database, IsTrusted = true };

    private Compiled Compile(TableDeclaration table, string expression, ColumnType? type)
    {
        var (lowering, read) = (new PgLowering(Context, _run, [], []), new List<PgColumn>());
        List<ScopeColumn> columns = [.. table.Columns.Select(column => new ScopeColumn(column.Name, at => Use(column, at)))];
        var scope = new PgScope(lowering) { Names = new PgNamespace([(table.Name, settings.Database, columns)], columns) }.In("the definition of a table");
        var value = scope.Lower(Parse(expression));
        var result = ColumnOf("", type ?? StoredTypeOf(value.Type));
        value = lowering.Convert(value, result.Type, CastPlace.Assignment);
        if (value.Value.Parts().Any(part => part is Call { Detail: not null })) throw PgError.NotServed("a sub-select in the definition of a table");
        return new Compiled(new Formulas(_run).Of(value.Value), read, result);

        Typed Use(ColumnDeclaration column, int at)
        {
            if (!read.Exists(one => one.Name == column.Name)) read.Add(ColumnOf(column.Name, column.Type));
            var slot = read.FindIndex(one => one.Name == column.Name);
            return new Typed(new Field(at, 0, slot, column.Name, null), read[slot].Type) { Collation = Collation.Implicit(column.Collation) };
        }
    }

    private static ColumnType StoredTypeOf(PgType type) => PgColumnTypes.Of(type == PgType.Bpchar ? PgType.Text : type);

    /// <param name="Columns">In the order of their slots.</param>
    private sealed record Compiled(Formula Formula, List<PgColumn> Columns, PgColumn Result);
}
