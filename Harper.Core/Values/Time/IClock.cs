namespace Harper.Core.Time;

/// <summary>The wall clock. Code in the core never reads the time by itself.</summary>
public interface IClock
{
    /// <summary>Milliseconds since 1970, with a fraction.</summary>
    double NowMs { get; }
}
