namespace Harper.Actors.Operations.Status;

/// <summary>How a part of the node is doing, such as a listener, a database or a component.</summary>
/// <param name="Status"><see cref="Healthy"/>, <see cref="Warning"/> or <see cref="Error"/>.</param>
/// <param name="Message">What is wrong, for an operator; null: nothing.</param>
public sealed record PartStatus(string Name, string Status = PartStatus.Healthy, string? Message = null)
{
    public const string Healthy = "healthy", Warning = "warning", Error = "error";
}

/// <summary>Asks the parts of a node how they are doing, each time that somebody wants to know.</summary>
public sealed class NodeParts
{
    private volatile Func<IEnumerable<PartStatus>>[] _sources = [];
    private volatile bool _isRestartRequired;
    private volatile Func<bool>? _awaitsRestart;

    /// <summary>Something was changed that only holds after a restart.</summary>
    public bool IsRestartRequired => _isRestartRequired || _awaitsRestart?.Invoke() == true;

    public void RequireRestart() => _isRestartRequired = true;

    /// <summary>For changes that a restart of less than the whole node can bring into effect.</summary>
    public void RequireRestartWhile(Func<bool> condition) => _awaitsRestart = condition;

    /// <param name="source">Called from any thread; must answer at once.</param>
    public void Add(Func<IEnumerable<PartStatus>> source)
    {
        lock (this) _sources = [.. _sources, source];
    }

    public IReadOnlyList<PartStatus> Read() => [.. _sources.SelectMany(source => source())];
}
