using System.Text;
using Harper.Core.Operations;

namespace Harper.Core.BulkLoad;

/// <summary>Renames the columns of a file whose names no attribute may have, such as <c>km/h</c>, and says so.</summary>
internal sealed class ColumnNames
{
    private const int MostShown = 10;

    /// <summary>The questions of a survey often differ only at their end, so a long name loses its middle.</summary>
    private const int BytesOfStart = 160, BytesOfEnd = 80;

    private const string Reserved = "__harper_";

    private readonly List<(string Written, string Name)> _renamed = [];

    public IEnumerable<string> Notes =>
        from column in _renamed
        group $"'{CsvBatches.Short(column.Written)}' as '{CsvBatches.Short(column.Name)}'" by CauseOf(column.Written) into same
        let more = same.Count() > MostShown ? $" and {same.Count() - MostShown} more" : ""
        select $"Loaded {string.Join(", ", same.Take(MostShown))}{more}, because {same.Key}: 'columns' chooses other names";

    public static bool IsFit(string name) => AttributeNames.Problem(name) is null && !IsReserved(name);

    /// <summary>The first of <c>name_1</c>, <c>name_2</c> and so on that is free.</summary>
    public static string Numbered(string name, Predicate<string> isTaken) =>
        Enumerable.Range(1, int.MaxValue - 1).Select(number => Fitted($"{name}_{number}")).First(numbered => !isTaken(numbered));

    /// <param name="written">A name that is not fit.</param>
    public string Rename(string written, Predicate<string> isTaken)
    {
        var name = Fitted(written);
        if (isTaken(name)) name = Numbered(name, isTaken);
        _renamed.Add((written, name));
        return name;
    }

    private static bool IsReserved(string name) => name is "null" or "undefined" || name.StartsWith(Reserved, StringComparison.Ordinal);

    private static string CauseOf(string written) =>
        written.Length == 0 ? "an attribute needs a name"
        : IsReserved(written) ? "such names are reserved"
        : written.AsSpan().ContainsAny('/', '`') ? "a name cannot have a slash or a backtick"
        : "a name has at most 250 bytes";

    private static string Fitted(string written)
    {
        var name = written.Replace('/', '_').Replace('`', '_');
        if (name.Length == 0) return "column";
        if (IsReserved(name)) name = "column_" + name;
        if (IsFit(name)) return name;
        var letters = name.EnumerateRunes().ToList();
        return $"{string.Concat(Within(letters, BytesOfStart))}...{string.Concat(Within(Enumerable.Reverse(letters), BytesOfEnd).Reverse())}";
    }

    private static IEnumerable<Rune> Within(IEnumerable<Rune> letters, int bytes)
    {
        foreach (var letter in letters)
        {
            if ((bytes -= letter.Utf8SequenceLength) < 0) yield break;
            yield return letter;
        }
    }
}
