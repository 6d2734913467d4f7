using System.Buffers;
using System.Globalization;
using System.Text.Json;

namespace Harper.Core.BulkLoad;

/// <summary>Counts what happened to the lines of a load, and lists the first lines that were refused or skipped.</summary>
/// <param name="loaded">Records that the same load had written before the node was stopped. Lines from that time are counted but not listed.</param>
public sealed class LoadAccount(long loaded = 0, long skipped = 0, long refused = 0)
{
    /// <summary>The most lines that are listed. Further ones are only counted.</summary>
    public const int MaxNamed = 100;

    /// <summary>Other options may give the records other keys, so a second load need not replace those of the first.</summary>
    private const string ReloadAdvice = "To load the file again with other options, first delete the records that this load added";

    private const int MaxNotes = 100, MaxNotesInMessage = 3, MaxProblem = 500;

    private readonly List<RefusedLine> _refused = [];
    private readonly List<int> _skipped = [];
    private readonly List<string> _notes = [];

    public long Loaded { get; private set; } = loaded;

    public long Refused { get; private set; } = refused;

    /// <summary>Records that an insert found in the table, or an update did not find.</summary>
    public long Skipped { get; private set; } = skipped;

    public long Total => Loaded + Refused + Skipped;

    /// <summary>The last line that was loaded or skipped.</summary>
    public int LastLine { get; private set; }

    public void Load(int line)
    {
        Loaded++;
        LastLine = Math.Max(LastLine, line);
    }

    public void Skip(int line)
    {
        if (++Skipped <= MaxNamed) _skipped.Add(line);
        LastLine = Math.Max(LastLine, line);
    }

    public void Refuse(RefusedLine line)
    {
        if (++Refused > MaxNamed) return;
        var problem = line.Problem;
        _refused.Add(line with { Problem = problem.Length > MaxProblem ? problem[..MaxProblem] + "..." : problem });
    }

    public void Note(IEnumerable<string> notes) => _notes.AddRange(notes);

    /// <summary>The first notes, and how many were left out.</summary>
    internal static IEnumerable<string> Shortened(List<string> notes) =>
        notes.Count <= MaxNotes ? notes : notes.Take(MaxNotes).Append($"{Count(notes.Count - MaxNotes)} more notes were left out");

    /// <summary>The account of a load that was only checked and wrote nothing.</summary>
    public LoadAccount WithoutLoaded()
    {
        Loaded = 0;
        return this;
    }

    /// <summary>The message of a finished load.</summary>
    public string Message()
    {
        var text = $"successfully loaded {Count(Loaded)} of {Count(Total)} records";
        if (Refused > 0) text += $". {Lines(Refused)} left out: {Named(3)}";
        foreach (var note in _notes.Take(MaxNotesInMessage)) text += ". " + note;
        if (Loaded > 0 && _notes.Exists(note => note.Contains(" say ", StringComparison.Ordinal))) text += ". " + ReloadAdvice;
        return _notes.Count > MaxNotesInMessage ? $"{text}. {_notes.Count - MaxNotesInMessage} more notes are in the job's result" : text;
    }

    /// <summary>The message of a load that wrote nothing because some lines were refused.</summary>
    public string Refusal() =>
        $"Nothing was loaded, because {Lines(Refused)} refused: {Named(3)}. Mend the file and load it again, or say 'skip_refused': true to load the others";

    /// <summary>The message of a load that was interrupted after some of its records.</summary>
    public string Interruption(string cause, long total) =>
        $"{Count(Loaded)} of {Count(total)} records were loaded, up to line {LastLine.ToString(CultureInfo.InvariantCulture)}, and none below it: {cause.TrimEnd('.')}. To load the rest, load the file again with 'action': 'upsert'";

    /// <summary>The account as a JSON object for the job's row.</summary>
    /// <param name="found">Writes what is known about the file, such as its encoding.</param>
    public ReadOnlyMemory<byte> ToJson(Action<Utf8JsonWriter> found)
    {
        var buffer = new ArrayBufferWriter<byte>();
        using var json = new Utf8JsonWriter(buffer);
        json.WriteStartObject();
        found(json);
        json.WriteNumber("loaded", Loaded);
        json.WriteNumber("skipped", Skipped);
        json.WriteNumber("refused", Refused);
        if (_skipped.Count > 0)
        {
            json.WriteStartArray("skipped_lines");
            foreach (var line in _skipped) json.WriteNumberValue(line);
            json.WriteEndArray();
        }
        if (_refused.Count > 0)
        {
            json.WriteStartArray("refused_lines");
            foreach (var (line, problem) in _refused)
            {
                json.WriteStartObject();
                json.WriteNumber("line", line);
                json.WriteString("problem", problem);
                json.WriteEndObject();
            }
            json.WriteEndArray();
        }
        if (_notes.Count > 0)
        {
            json.WriteStartArray("notes");
            foreach (var note in Shortened(_notes)) json.WriteStringValue(note);
            json.WriteEndArray();
        }
        json.WriteEndObject();
        json.Flush();
        return buffer.WrittenMemory;
    }

    private string Named(int most) =>
        string.Join("; ", _refused.Take(most).Select(refused => $"line {refused.Line.ToString(CultureInfo.InvariantCulture)} {refused.Problem}")) + (Refused > most ? "; the others are in the job's result" : "");

    private static string Lines(long count) => count == 1 ? "1 line was" : $"{Count(count)} lines were";

    private static string Count(long number) => number.ToString(CultureInfo.InvariantCulture);
}
