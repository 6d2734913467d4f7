namespace Harper.Host.JavaScript.Engine;

/// <summary>Counts the isolates of all applications against what the node's memory holds. Safe for any thread.</summary>
internal sealed class IsolateRoom(int most)
{
    private int _taken;

    /// <param name="isFirst">An application always gets its first isolate, because it could not run without.</param>
    public bool TryTake(bool isFirst)
    {
        if (Interlocked.Increment(ref _taken) <= most || isFirst) return true;
        GiveBack();
        return false;
    }

    public void GiveBack() => Interlocked.Decrement(ref _taken);
}
