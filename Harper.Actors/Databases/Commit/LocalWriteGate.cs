namespace Harper.Actors.Commit;

/// <summary>Clients' writes to a database wait.</summary>
/// <param name="SinceMs">Since when, in milliseconds since 1970.</param>
/// <param name="Reason">Why, for status and log.</param>
public sealed record LocalWriteHold(double SinceMs, string Reason);

/// <summary>
/// Says whether the writer takes clients' writes to a database, or whether they wait in its queue until the peers were asked for lost writes (rule 16). The
/// queue's bound holds meanwhile. Safe for any thread.
/// </summary>
public sealed class LocalWriteGate
{
    private volatile LocalWriteHold? _hold;

    /// <summary>Why clients' writes wait; null when they do not wait.</summary>
    public LocalWriteHold? Held => _hold;

    /// <summary>Writes were let through although no peer has ruled out yet that this node's disk was rolled back.</summary>
    internal bool IsUnconfirmed { get; set; }

    /// <summary>Raised when clients' writes may go on, so that the writer takes those that wait.</summary>
    internal event Action? Released;

    internal void OnOpened(double now, bool holdsWrites)
    {
        if (holdsWrites) Hold(now, "peers are asked whether they have own writes that are lost here");
        else IsUnconfirmed = true;
    }

    internal void Hold(double now, string reason)
    {
        if (_hold is null) _hold = new LocalWriteHold(now, reason);
    }

    internal void Release()
    {
        _hold = null;
        Released?.Invoke();
    }
}
