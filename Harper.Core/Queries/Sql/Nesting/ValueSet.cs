using Harper.Core.Sql.Keeping;
using Harper.Core.Sql.Planning;

namespace Harper.Core.Sql.Nesting;

/// <summary>The rows of the sub-select after IN.</summary>
/// <param name="readers">For each column, how its values are read; null: as they are.</param>
internal sealed class ValueSet(Func<object?, object?>?[] readers, RowRoom room) : SubAnswer(room)
{
    private readonly SqlRun _run = room.Run;
    private readonly KeyedRows _whole = new(readers.Length, isSet: true, room);
    private readonly RowList _withNulls = new(room);

    public override long Bytes => base.Bytes + _whole.Bytes + _withNulls.Bytes;

    /// <summary>The values that a search can look for; null: they are more than that many, or no search finds all their spellings.</summary>
    public IEnumerable<object?>? Values(int most) =>
        readers is [null] && !Threshold.SearchedValues.IsExceeded(_whole.Count, most) ? _whole.All.Select(row => row[0]) : null;

    public override ValueTask FillAsync(RowSource rows, StatementState state) => state.ReadAsync(rows, Add, _whole.CloseAsync);

    /// <summary>Where no row is equal, a null on either side leaves the answer open if the other values agree.</summary>
    public override object? For(object?[] compared)
    {
        var sought = Aligned(compared);
        var hasNull = Array.IndexOf(sought, null) >= 0;
        if (!hasNull && _whole.Find(sought).Any()) return SqlValue.Of(true);
        if (!hasNull && _withNulls.Count == 0) return SqlValue.Of(false);
        return _withNulls.From(0).Concat(hasNull ? _whole.All : []).Any(row => MayEqual(sought, row)) ? null : SqlValue.Of(false);
    }

    public override void Clear()
    {
        base.Clear();
        _whole.Clear();
        _withNulls.Clear();
    }

    protected override bool Add(object?[] row)
    {
        var values = Aligned(row);
        if (Array.IndexOf(values, null) < 0) _whole.Add(values);
        else if (values.Length > 1 || _withNulls.Count == 0) _withNulls.Add(values);
        return true;
    }

    private bool MayEqual(object?[] sought, object?[] row)
    {
        _run.Host.CheckDeadline();
        return sought.Zip(row).All(pair => pair.First is null || pair.Second is null || SqlOrder.Compare(pair.First, pair.Second) == 0);
    }

    private object?[] Aligned(object?[] row)
    {
        var values = row[..readers.Length];
        for (var column = 0; column < values.Length; column++)
            if (readers[column] is { } read) values[column] = read(values[column]);
        return values;
    }
}
