namespace Harper.Core.Commit;

/// <summary>There is not enough memory for the rows that a group changes. Nothing of the group was written.</summary>
internal sealed class TooMuchAtOnceException : Exception;
