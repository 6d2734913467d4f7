using Harper.Core.Schema;
using Harper.Core.Values;

namespace Harper.Core.Sql.Postgres;

/// <summary>Turns the rows of a table into those of its next life.</summary>
/// <param name="stored">The table as the transaction had it before the statement.</param>
internal sealed class RewrittenRows(SchemaDraft draft, TableChange change, PgTable stored)
{
    private readonly ColumnMapping _columns = new(change.Before!, change.After);
    private readonly TableDeclaration _table = change.After;

    private readonly List<(ColumnDeclaration Column, ColumnFill Fill)> _fills =
    [
        .. from column in change.After.Columns
           where draft.Fills.ContainsKey((change.After.Name, column.Number))
           select (column, draft.Fills[(change.After.Name, column.Number)]),
    ];

    /// <param name="done">How many rows of the table came before these.</param>
    public async IAsyncEnumerable<EncodedRecord> OfAsync(List<RowAtHand> rows, long done, PgLowering lowering)
    {
        var (use, place) = (new TableUse(stored, lowering), 0);
        var scope = new PgScope(lowering).Inner(use.NamesOf(new PgFrom.Table(0, []))).In("transform expressions");
        var outputs = _fills.ConvertAll(one => new PgOutput(one.Column.Name, one.Fill switch
        {
            ColumnFill.Computed computed => Stored(one.Column, scope.Lower(computed.Value), lowering),
            _ => Typed.Of(0, null, PgType.Text),
        }));
        var all = outputs is [] ? rows.Select(_ => Array.Empty<object?>()).ToAsyncEnumerable() : lowering.Rows(Lowered.Of(outputs, [use.AtHand(rows)]).Query);
        await foreach (var values in all.ConfigureAwait(false)) yield return Rewritten(rows[place].Record, done + place++, values);
    }

    /// <summary>A new sequence goes on after the numbers that the rows have got.</summary>
    public void Finish(long rows)
    {
        foreach (var fill in _fills.Select(one => one.Fill).OfType<ColumnFill.Counted>().Where(_ => rows > 0))
            draft.Put(draft.Schema.Sequence(fill.Sequence)! with { RestartsWith = Next(fill, rows) });
    }

    private static object? Relabelled(object? value, ColumnFill.Relabelled labels) =>
        value is object?[] items ? Array.ConvertAll(items, item => Relabelled(item, labels)) : labels.Label.Equals(value) ? labels.To : value;

    private Typed Stored(ColumnDeclaration column, Typed value, PgLowering lowering)
    {
        var type = PgColumnTypes.TypeOf(column.Type, draft.Database);
        var values = new PgStoredValues(column.Type, type);
        return lowering.Map($"store {column.Name}", lowering.Convert(value, type, CastPlace.Assignment), type, given => values.Write(given, lowering.Context));
    }

    private long Next(ColumnFill.Counted fill, long drawn)
    {
        var sequence = draft.Schema.Sequence(fill.Sequence)!;
        var next = (sequence.RestartsWith ?? sequence.Start) + ((Int128)sequence.Increment * drawn);
        return next >= sequence.Least && next <= sequence.Most ? (long)next
            : throw PgError.Of("2200H", $"nextval: reached {(sequence.Increment > 0 ? "maximum" : "minimum")} value of sequence \"{sequence.Name}\"");
    }

    /// <param name="computed">A value for each of the fills.</param>
    private EncodedRecord Rewritten(EncodedRecord row, long earlier, object?[] computed)
    {
        var record = _columns.Copy(row);
        foreach (var (place, (column, fill)) in _fills.Index())
        {
            record.Set(column.Name, SqlCodec.Encode(fill switch
            {
                ColumnFill.Counted counted => PgValue.Whole(Next(counted, earlier), PgType.Int8),
                ColumnFill.Relabelled labels => Relabelled(stored.ValueOf(row, column.Name), labels),
                ColumnFill.Reshaped old => TypePropagation.Reshaped(stored.ValueOf(row, column.Name), old.Before, column.Type),
                _ => computed[place],
            }));
        }

        var built = record.Build();
        foreach (var column in _table.Columns)
        {
            if (column.IsRequired && (!RecordReader.TryFind(built, column.Name, out var value) || new ValueReader(value).Kind == ValueKind.Null))
                throw PgError.Of("23502", $"column \"{column.Name}\" of relation \"{_table.Name}\" contains null values");
        }

        return built;
    }
}
