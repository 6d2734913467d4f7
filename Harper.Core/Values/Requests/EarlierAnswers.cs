namespace Harper.Core.Operations;

/// <summary>Nodes of earlier releases answer a write with a status and words alone. This is the only class that tells the case from the words.</summary>
internal static class EarlierAnswers
{
    public static WriteCase CaseOf(int status, string words)
    {
        return status switch
        {
            < 500 => WriteCase.Refused,
            _ when Says("may or may not") || Says("is not known") => WriteCase.Unknown,
            503 when words.StartsWith("A record of '", StringComparison.Ordinal) && Says("may not be stored on") => WriteCase.Replan,
            503 or 507 => WriteCase.Unavailable,
            502 when Says(". Nothing was written, because ") => WriteCase.Unavailable,
            _ => WriteCase.Unknown,
        };

        bool Says(string phrase) => words.Contains(phrase, StringComparison.Ordinal);
    }

    /// <param name="stated">What follows the fields that earlier releases send. A case that this release does not know is unknown.</param>
    public static WriteCase CaseOf(int status, string words, ReadOnlySpan<byte> stated) =>
        stated.IsEmpty ? CaseOf(status, words) : Enum.IsDefined((WriteCase)stated[0]) ? (WriteCase)stated[0] : WriteCase.Unknown;
}
