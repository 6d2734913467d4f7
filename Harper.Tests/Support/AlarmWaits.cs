using System.Text.Json;
using Harper.Host.CommandLine;

namespace Harper.Tests.Support;

/// <summary>Waits until both <c>harper status</c> and <c>cluster_overview</c> show an alarm, or until neither does.</summary>
internal static class AlarmWaits
{
    /// <param name="meanwhile">Runs before each check, for example to move a clock.</param>
    public static Task UntilRaisedAsync(this ClusterNode node, string words, Action? meanwhile = null) =>
        UntilAsync(node.CallAsync, node.Name, words, isRaised: true, meanwhile);

    public static Task UntilRaisedAsync(this TestNode node, string words, Action? meanwhile = null) =>
        UntilAsync(node.CallAsync, node.Address, words, isRaised: true, meanwhile);

    public static Task UntilClearedAsync(this ClusterNode node, string words) => UntilAsync(node.CallAsync, node.Name, words, isRaised: false);

    public static Task UntilClearedAsync(this TestNode node, string words) => UntilAsync(node.CallAsync, node.Address, words, isRaised: false);

    private static Task UntilAsync(Func<object, Task<JsonElement>> call, string name, string words, bool isRaised, Action? meanwhile = null)
    {
        var shown = "";
        return Wait.UntilAsync(HoldsAsync, $"{name} {(isRaised ? "raises" : "clears")} the alarm \"{words}\"", seen: () => shown);

        async Task<bool> HoldsAsync()
        {
            meanwhile?.Invoke();
            shown = string.Join('\n', StatusPicture.Of(await call(new { operation = "cluster_status" })).Alarms);
            if (shown.Contains(words, StringComparison.Ordinal) != isRaised) return false;

            var report = await call(new { operation = "cluster_overview", own = true });
            shown = string.Join('\n', report.GetProperty("alarms").EnumerateArray().Select(alarm => alarm.GetProperty("text")));
            return shown.Contains(words, StringComparison.Ordinal) == isRaised;
        }
    }
}
