namespace Harper.Core.Storage;

/// <summary>A damaged file of a store.</summary>
/// <param name="File">The file's name in the store's folder.</param>
/// <param name="What">What is missing, in words for an operator.</param>
public sealed record StoreDamage(string File, string What)
{
    /// <summary>Whether the file may have held data that is nowhere else in the store.</summary>
    public bool MayLose { get; init; } = true;

    public override string ToString() => $"{File}: {What}";
}
