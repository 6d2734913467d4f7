namespace Harper.Core.Components;

/// <summary>How a component is doing on one node.</summary>
public sealed record ComponentReport(string Name)
{
    /// <summary>The digest of the files that run; null: none run.</summary>
    public string? Version { get; init; }

    /// <summary>When these files were deployed or last edited, in milliseconds since 1970.</summary>
    public double? ChangedAt { get; init; }

    public SharedVersion? Shared { get; init; }

    /// <summary>Why the newest files do not run; null: they do.</summary>
    public string? Problem { get; init; }

    /// <summary>A deployment from a peer has failed here, and would fail again, because the node cannot write to its disk. Null: it can be sent.</summary>
    public bool? AwaitsDisk { get; init; }

    /// <summary>What the running files ask for and do not get; null: nothing.</summary>
    public IReadOnlyList<string>? Warnings { get; init; }
}
