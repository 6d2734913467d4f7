using Harper.Actors.TransactionLog;

namespace Harper.Actors.Commit;

/// <summary>
/// Lets a thread that commits its client's write answer that client before it wakes the readers of the log. On a machine with few cores, a woken stream and
/// its peer would otherwise take the core that the client needs for the answer.
/// </summary>
internal static class AnswerFirst
{
    [ThreadStatic]
    private static bool _isOwed;

    [ThreadStatic]
    private static DueReaders _readers;

    /// <summary>The current thread must call <see cref="End"/> before it waits for anything but its own commit.</summary>
    public static void Begin() => _isOwed = true;

    /// <summary>Wakes the readers now, or at <see cref="End"/> if the current thread owes an answer.</summary>
    public static void Wake(DueReaders readers)
    {
        if (_isOwed) (readers, _readers) = (_readers, readers);
        readers.Wake();
    }

    public static void End()
    {
        (var readers, _readers, _isOwed) = (_readers, default, false);

        // The answer to another client may end here while this thread writes a group, and a stream would hold up the database.
        if (WritersTurn.IsCurrent) readers.Wake();
        else readers.WakeAndSend();
    }
}
