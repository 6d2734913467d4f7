using Xunit;

namespace Harper.Tests.Support;

/// <summary>Attaches the end of a node's log to the running spec. <c>./test.sh</c> prints it only if that spec fails.</summary>
internal static class SpecOutput
{
    private const int MostLines = 20;

    public static void Attach(string node, IEnumerable<string> log)
    {
        var tail = string.Join('\n', log.TakeLast(MostLines));
        if (tail.Length == 0) return;
        try
        {
            TestContext.Current.TestOutputHelper?.WriteLine($"Log of {node}:\n{tail}");
        }
        catch (InvalidOperationException)
        {
            // A node that several specs share can outlive the spec that started it.
        }
    }
}
