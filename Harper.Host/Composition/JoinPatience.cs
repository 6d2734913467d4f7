namespace Harper.Host.Composition;

/// <param name="Member">The node that has let this one in. Without it and without a failure, this node founds the cluster.</param>
/// <param name="Failure">What is printed while the node tries again, what when it gives up, and how long after its first attempt it does so.</param>
internal sealed record JoinAttempt(string? Member, (string Waiting, string GivingUp, TimeSpan Patience)? Failure = null);

/// <summary>Says for how long a join that nobody watches is repeated, by the answer of <c>add_node</c>.</summary>
internal static class JoinPatience
{
    public static readonly TimeSpan Pause = TimeSpan.FromSeconds(2);

    /// <summary>A node on a starved machine may take minutes for its first key.</summary>
    public static readonly TimeSpan ForBusyNode = TimeSpan.FromMinutes(5);

    /// <summary>Seeds may wait for a machine or an image. A node that gives up is started again, with the seeds that there are by then.</summary>
    public static readonly TimeSpan ForSeeds = TimeSpan.FromMinutes(15);

    /// <summary>Nodes that start together may have to wait for each other.</summary>
    private static readonly TimeSpan ForAbsentNode = TimeSpan.FromMinutes(1);

    /// <summary>Whether a node has asked for another try, or was too slow to say anything.</summary>
    public static bool IsBusy(int status, string message) => status is 503 or 504 || message.Contains("answer within", StringComparison.Ordinal);

    /// <summary>After a refusal another try is useless.</summary>
    public static TimeSpan Of(int status, string message) =>
        IsBusy(status, message) ? ForBusyNode
        : status < 500 || message.Contains("authoriz", StringComparison.OrdinalIgnoreCase) || message.Contains("token", StringComparison.Ordinal)
            ? TimeSpan.Zero
        : ForAbsentNode;
}
