using Harper.Core.Sql.Cells;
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
    private readonly RowRoom _room = room;

    /// <summary>The values of a single column, as long as they have room in memory. Otherwise null.</summary>
    public CellSet? Cells { get; private set; } = readers is [null] ? new CellSet() : null;

    public override long Bytes => base.Bytes + _whole.Bytes + _withNulls.Bytes;

    /// <summary>The values that a search can look for; null: they are more than that many, or no search finds all their spellings.</summary>
    public IEnumerable<object?>? Values(int most) => readers is not [null] || Threshold.SearchedValues.IsExceeded(Cells?.Values.Count ?? _whole.Count, most)
        ? null : Cells?.Values.Select(value => value.Box()) ?? _whole.All.Select(row => row[0]);

    public override ValueTask FillAsync(RowSource rows, StatementState state) => state.ReadAsync(rows, Add, _whole.CloseAsync);

    /// <summary>Where no row is equal, a null on either side leaves the answer open if the other values agree.</summary>
    public override object? For(object?[] compared)
    {
        if (Cells is { } cells) return SqlValue.Of(cells.Has(Cell.Unbox(compared[0]), _run));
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
        if (Cells is not { } cells) return AddRow(row);
        var added = CellFormulas.Stored(row[0]);
        if (cells.Add(added)) Hold(added.Size() + 16);
        if (_room.HasRoomFor(Bytes)) return true;
        base.Clear();
        Cells = null;
        foreach (var value in cells.HasNull ? cells.Values.Append(default) : cells.Values) AddRow([value.Box()]);
        return true;
    }

    private bool AddRow(object?[] row)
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
