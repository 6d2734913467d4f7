using System.Text.Json;
using Harper.Core.Operations;

namespace Harper.Core.Commit;

/// <summary>
/// What became of the records of a request that was split by places, and has failed. They are known by their numbers, since the error may be logged.
/// </summary>
/// <param name="Done">For each record. One that was skipped is in none of the lists.</param>
internal sealed record PartlyWritten(bool[] Done, List<int> Unknown, List<int> NotWritten, string Cause)
{
    private const string Words = "The records lie in several strict places, and not all could be written";
    private const int MostLetters = 300;

    public OperationError ToError()
    {
        var written = Enumerable.Range(0, Done.Length).Where(at => Done[at]).ToList();

        // The cause speaks of one part, and must not be read as speaking of the whole request.
        var cause = Cause.Replace(", so nothing was written", "", StringComparison.Ordinal)
            .Replace("Nothing was written", "That part was not written", StringComparison.Ordinal);
        var text = $"{Words}: {cause.TrimEnd('.')}. "
            + $"Counted from 0, written: {Short(written)}; may or may not be written: {Short(Unknown)}; not written: {Short(NotWritten)}";
        return new OperationError(502, text)
        {
            Case = WriteCase.Partial,
            Details = json =>
            {
                Write(json, "written", written);
                Write(json, "unknown", Unknown);
                Write(json, "not_written", NotWritten);
            },
        };
    }

    private static string Short(List<int> writes) => Numbers(writes) is { Length: <= MostLetters } all ? all : $"{writes.Count} records";

    private static void Write(Utf8JsonWriter json, string name, List<int> writes)
    {
        json.WriteStartArray(name);
        foreach (var write in writes.Order()) json.WriteNumberValue(write);
        json.WriteEndArray();
    }

    /// <summary>The numbers of writes, counted from 0, with runs as ranges.</summary>
    private static string Numbers(IEnumerable<int> writes)
    {
        var runs = new List<(int First, int Last)>();
        foreach (var write in writes.Order())
        {
            if (runs.Count > 0 && runs[^1].Last == write - 1) runs[^1] = (runs[^1].First, write);
            else runs.Add((write, write));
        }

        return runs.Count == 0 ? "none" : string.Join(", ", runs.Select(run => run.First == run.Last ? $"{run.First}" : $"{run.First}-{run.Last}"));
    }
}
