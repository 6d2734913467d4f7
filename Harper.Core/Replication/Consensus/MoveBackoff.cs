namespace Harper.Core.Consensus;

/// <summary>How long a new leader ignores the workload. Each leader passes this to its successor.</summary>
/// <param name="RecentMoves">How often the leader has followed the workload without a long stay in between.</param>
internal readonly record struct MoveBackoff(int RecentMoves, int HoldMs)
{
    private const int FirstHoldMs = 60_000, LongestHoldMs = 600_000;

    public static MoveBackoff AfterManualTransfer => new(0, LongestHoldMs);

    public static MoveBackoff Read(Unpacker from) => new(from.Int(), from.Int());

    public Packer Write(Packer to) => to.Int(RecentMoves).Int(HoldMs);

    /// <summary>The first move is free, so that the leader returns quickly after a burst in another region.</summary>
    public MoveBackoff AfterMove(long ledForMs)
    {
        var earlier = ledForMs > HoldMs + LongestHoldMs ? 0 : RecentMoves;
        var hold = earlier == 0 ? 0 : Math.Min(FirstHoldMs * Math.Pow(2, earlier - 1), LongestHoldMs);
        return new MoveBackoff(earlier + 1, (int)hold);
    }
}
