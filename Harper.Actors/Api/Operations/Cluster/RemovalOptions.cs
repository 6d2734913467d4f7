using Harper.Core.Operations;

namespace Harper.Actors.Cluster;

/// <summary>The fields that all operations take which remove a node.</summary>
internal sealed record RemovalOptions(bool IsForced, bool Cancels, TimeSpan Wait)
{
    private const int LongestWaitSeconds = 3600;

    /// <summary>Less than the minute after which most clients and proxies give up.</summary>
    private const int UsualWaitSeconds = 50;

    /// <summary>For an operation that takes <c>wait</c>.</summary>
    public static readonly TimeSpan Deadline = TimeSpan.FromSeconds(LongestWaitSeconds + 60);

    public static RemovalOptions Of(OperationFields fields)
    {
        var check = new FieldCheck(fields);
        var options = new RemovalOptions(fields.Flag("force"), check.Flag("cancel") == true, WaitOf(check, UsualWaitSeconds));
        if (options is { IsForced: true, Cancels: true }) check.Problem("'force' cannot stand beside 'cancel'");
        check.Throw();
        return options;
    }

    public static TimeSpan WaitOf(FieldCheck check, int usualSeconds)
    {
        var seconds = check.Count("wait", 0) ?? usualSeconds;
        if (seconds > LongestWaitSeconds) check.Problem($"'wait' must be {LongestWaitSeconds} seconds at most");
        return TimeSpan.FromSeconds(seconds);
    }
}
