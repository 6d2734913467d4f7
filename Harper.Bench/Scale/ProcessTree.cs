using System.Globalization;

namespace Harper.Bench.Scale;

/// <summary>Adds up what the kernel counts for a process and its children, since PostgreSQL has one for each connection.</summary>
internal static class ProcessTree
{
    /// <summary>The proportional set size, in which shared pages count once.</summary>
    public static long MemoryBytes(int process) => 1024 * Sum(process, "smaps_rollup", "Pss:");

    /// <summary>Bytes passed to write calls. Sends on sockets are not among them.</summary>
    public static long WrittenBytes(int process) => Sum(process, "io", "wchar:");

    /// <summary>Bytes returned by read calls, also from the page cache.</summary>
    public static long ReadBytes(int process) => Sum(process, "io", "rchar:");

    private static long Sum(int process, string file, string field) =>
        File.ReadAllText($"/proc/{process}/task/{process}/children").Split(' ', StringSplitOptions.RemoveEmptyEntries)
            .Select(child => int.Parse(child, CultureInfo.InvariantCulture)).Append(process)
            .Sum(id => Read(id, file, field));

    private static long Read(int process, string file, string field)
    {
        try
        {
            var line = File.ReadLines($"/proc/{process}/{file}").FirstOrDefault(each => each.StartsWith(field, StringComparison.Ordinal));
            return line is null ? 0 : long.Parse(line[field.Length..].Trim().Split(' ')[0], CultureInfo.InvariantCulture);
        }
        catch (IOException)
        {
            // The process has just ended.
            return 0;
        }
    }
}
