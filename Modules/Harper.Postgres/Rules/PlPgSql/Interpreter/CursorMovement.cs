namespace Harper.Core.Sql.Postgres;

/// <summary>Moves a cursor over buffered rows. Position 0 is before the first row, and one more than their number is after the last.</summary>
internal static class CursorMovement
{
    /// <returns>The new position, and how many rows a FETCH would return.</returns>
    public static (int Position, long Count) Of(int position, int rows, FetchDirection direction, long count, bool isForwardOnly)
    {
        var wanted = direction switch
        {
            FetchDirection.Absolute => count < 0 ? rows + 1 + count : count,
            FetchDirection.Backward => position - count,
            _ => position + count,
        };
        var isBackward = count < 0 && direction == FetchDirection.Absolute;
        if (isForwardOnly && (isBackward || wanted < position || (wanted == position && position > 0)))
            throw PgError.Of("55000", "cursor can only scan forward");
        var next = (int)Math.Clamp(wanted, 0, rows + 1);
        var onRow = next >= 1 && next <= rows ? 1 : 0;
        var passesRows = direction is FetchDirection.Forward or FetchDirection.Backward && next != position;
        return (next, passesRows ? Math.Abs(next - position) - 1 + onRow : onRow);
    }
}
