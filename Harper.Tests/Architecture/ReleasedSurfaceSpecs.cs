using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Architecture;

/// <summary>
/// Programs that were compiled against a released version go on working: every public type and member that a release had is still there, under its namespace
/// and with its whole signature. A new parameter needs a new overload. <c>HARPER_RELEASE=1</c> adds to the list what a new release promises.
/// </summary>
public sealed class ReleasedSurfaceSpecs
{
    private static readonly string Released = Path.Combine(Repository.Root, "Harper.Tests", "Architecture", "released-surface.txt");

    [Fact]
    public void What_a_release_had_should_still_be_there()
    {
        var today = Read(PublicSurface.Types().SelectMany(type => PublicSurface.Members(type).Select(member => "  " + member).Prepend(type.FullName!)));
        var released = Read(File.ReadLines(Released));
        if (Environment.GetEnvironmentVariable("HARPER_RELEASE") == "1") Write(released, today);
        var missing =
            from type in released
            let now = today.GetValueOrDefault(type.Key)
            from member in now is null ? ["(the type itself)"] : type.Value.Except(now)
            select $"{type.Key}: {member}";
        Assert.True(!missing.Any(), "Released, and gone or changed:\n" + string.Join('\n', missing));
    }

    private static SortedDictionary<string, SortedSet<string>> Read(IEnumerable<string> lines)
    {
        var types = new SortedDictionary<string, SortedSet<string>>(StringComparer.Ordinal);
        var members = new SortedSet<string>(StringComparer.Ordinal);
        foreach (var line in lines)
            if (line.StartsWith("  ", StringComparison.Ordinal)) members.Add(line[2..]);
            else types[line] = members = new SortedSet<string>(StringComparer.Ordinal);
        return types;
    }

    private static void Write(SortedDictionary<string, SortedSet<string>> released, SortedDictionary<string, SortedSet<string>> today)
    {
        foreach (var (type, members) in today)
            if (released.TryGetValue(type, out var known)) known.UnionWith(members);
            else released[type] = members;
        File.WriteAllLines(Released, released.SelectMany(type => type.Value.Select(member => "  " + member).Prepend(type.Key)));
    }
}
