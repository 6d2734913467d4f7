namespace Harper.Actors.Resources;

/// <summary>The sorters of a node. Each begins with its first subscriber and ends with its last. Safe for any thread.</summary>
internal sealed class ChangeSorters
{
    private readonly Lock _gate = new();
    private readonly Dictionary<object, ChangeSorter> _bySource = [];

    public ChangeSorter Use(object source, Func<ChangeSorter> make)
    {
        lock (_gate)
        {
            if (!_bySource.TryGetValue(source, out var sorter) || sorter.HasEnded)
            {
                _bySource[source] = sorter = make();

                // The sorter outlives the request, and must not keep what the request has in its context.
                ThreadPool.UnsafeQueueUserWorkItem(static begun => _ = begun.RunAsync(), sorter, preferLocal: false);
            }
            sorter.Users++;
            return sorter;
        }
    }

    public void Release(object source, ChangeSorter sorter)
    {
        lock (_gate)
        {
            if (--sorter.Users > 0) return;
            if (_bySource.GetValueOrDefault(source) == sorter) _bySource.Remove(source);
        }
        sorter.End();
    }
}
