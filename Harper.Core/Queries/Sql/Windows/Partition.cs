using Harper.Core.Sql.Keeping;

namespace Harper.Core.Sql.Windows;

/// <summary>The rows of one partition in their order. Rows that agree in the values of ORDER BY are peers.</summary>
internal sealed class Partition(RowRoom room)
{
    private readonly RowList _rows = new(room);
    private object _group = -1d;

    public RowRoom Room => room;

    public long Count => _rows.Count;

    public object?[] this[long place] => _rows[place];

    /// <summary>The number of a row's group of peers, from 0.</summary>
    public double GroupOf(long place) => (double)_rows[place][^1]!;

    public void Add(object?[] row, bool isPeer) => _rows.Add([.. row, isPeer ? _group : _group = (double)_group + 1]);

    /// <summary>The rows with the results of the functions. The partition is empty afterwards.</summary>
    public IEnumerable<object?[]> With(List<WindowPlan> functions)
    {
        var values = functions.ConvertAll(function => new WindowFunction(function, this));
        for (var place = 0L; place < Count; place++)
        {
            var row = _rows[place][..^1];
            for (var index = 0; index < values.Count; index++) row[functions[index].Slot] = values[index].At(place);
            yield return row;
        }
        foreach (var value in values) value.Clear();
        _rows.Clear();
        _group = -1d;
    }
}
