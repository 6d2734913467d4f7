namespace Harper.Core.Commit;

/// <summary>
/// Decides for how many clients the writer waits before it begins a group. Clients that write again as soon as they are answered would otherwise fall into two
/// halves, each of which waits for the other's sync. Waiting is given up for ever longer while the clients do not come in time.
/// </summary>
/// <param name="Awaited">How many writes the next group waits for; 0: it begins with the first.</param>
/// <param name="Doubt">Grows with each wait in vain, and shrinks with each that paid.</param>
/// <param name="Pause">How many more groups do not wait.</param>
public readonly record struct WritingPace(int Awaited, int Doubt, int Pause)
{
    /// <summary>With more writes than this, the sync is a small part of a group's time.</summary>
    public const int MostAwaited = 16;

    private const int MostDoubt = 16;

    /// <summary>A wait in vain may last several commits, so it outweighs this many that paid.</summary>
    private const int DoubtOfMiss = 4;

    /// <summary>The pace after a group was synced.</summary>
    /// <param name="clients">The small writes of clients in that group, and those that came during it.</param>
    /// <param name="beganInTime">The group had waited for less time than a commit takes.</param>
    public WritingPace After(int clients, bool beganInTime)
    {
        if (Awaited > 0 && !beganInTime) return new WritingPace(0, Math.Min(MostDoubt, Doubt + DoubtOfMiss), (1 << (Doubt / 2)) - 1);
        if (Pause > 0) return this with { Pause = Pause - 1 };
        return new WritingPace(clients > 1 ? Math.Min(clients, MostAwaited) : 0, Awaited > 0 ? Math.Max(0, Doubt - 1) : Doubt, 0);
    }
}
