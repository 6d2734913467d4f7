namespace Harper.Core.Records;

/// <summary>A row after a change was merged into it.</summary>
/// <param name="Changed">False: the change had no effect, because it is a duplicate or everything in it is older than the row. It is then logged as a
/// stub.</param>
public readonly record struct MergeResult(Row Row, bool Changed);
