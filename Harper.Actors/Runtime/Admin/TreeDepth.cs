using System.Globalization;

namespace Harper.Actors.Admin;

/// <summary>
/// Bounds how many levels below an actor are asked. The bound is written behind the actor's path, so that the question between nodes keeps its form: a node
/// that knows no bounds finds no such actor.
/// </summary>
public static class TreeDepth
{
    /// <summary>No path holds this mark, because no actor has an empty name.</summary>
    private const string Mark = "//";

    /// <summary>A path for <see cref="IAdminView"/> that asks only so many levels below its actor.</summary>
    public static string Bound(string path, int depth) => path + Mark + depth.ToString(CultureInfo.InvariantCulture);

    internal static (string Path, int Depth) Split(string asked) =>
        asked.Split(Mark) is [var path, var text] && int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var depth) ? (path, depth) : (asked, int.MaxValue);
}
