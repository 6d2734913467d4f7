namespace Harper.Core.Sql;

/// <summary>One of the two shapes of a geo function is not valid. That is a mistake of the statement only if the statement itself has the shape.</summary>
/// <param name="argument">0 or 1.</param>
internal sealed class BadShapeException(int argument, string message) : FormatException(message)
{
    public int Argument => argument;
}
