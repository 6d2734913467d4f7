namespace Harper.Core.Sql.Cells;

/// <summary>The values after IN. Once they are all added, any thread may test.</summary>
internal sealed class CellSet
{
    private const long MostFilterBytes = 64 << 20;
    private const int ShortValue = 1000;

    private readonly HashSet<Cell> _values = new(CellOrder.Equality);

    public bool HasNull { get; private set; }

    /// <summary>Without null.</summary>
    public IReadOnlyCollection<Cell> Values => _values;

    public KeyFilter? Keys
    {
        get
        {
            if (field is not null) return field;
            var keys = new KeyFilter(MostFilterBytes);
            foreach (var value in _values) keys.Add(value);
            return field = keys.Close();
        }
    }

    /// <returns>Whether it is new, and not null.</returns>
    public bool Add(in Cell value)
    {
        HasNull |= value.IsNull;
        return !value.IsNull && !(value.IsText && _values.Contains(value)) && _values.Add(value.Copy());
    }

    public bool? Has(in Cell value, SqlRun run)
    {
        if (value.Size() > ShortValue) run.Host.CheckDeadline();
        return Has(value);
    }

    public NumberLane? Has(Lane lane, RowBlock block)
    {
        if (lane is not NumberLane { Codes: null } numbers || HasNull || Keys is not { } keys)
            return block.Test(lane, row => lane[row] is var value && value.Size() > ShortValue ? RowBlock.Undecided : NumberLane.Of(Has(value)));
        var truths = keys.Test(lane, block);
        for (var row = 0; row < block.Count; row++)
            if (truths.Values[row] != 0 || double.IsNaN(numbers.Values[row])) truths.Values[row] = NumberLane.Of(Has(numbers[row]));
        return truths;
    }

    private bool? Has(in Cell value) => _values.Contains(value) ? true : HasNull || (value.IsNull && _values.Count > 0) ? null : false;
}
