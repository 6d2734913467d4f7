namespace Harper.Bench.Report;

/// <summary>Reads the explanation of a plot. It is written by hand, in a file that no command changes: <c>docs/reference/benchmarks/explanations/NAME.md</c>.</summary>
internal static class Explanation
{
    public static string Of(string plots, string name)
    {
        var path = Path.Combine(plots, "explanations", name + ".md");
        return File.Exists(path) ? File.ReadAllText(path).Trim() + "\n" : "";
    }
}
