namespace Harper.Core.Metrics;

/// <summary>The values of the label <c>api</c>: the port on which a request came in.</summary>
public static class RequestApi
{
    public const string Operations = "operations", Rest = "rest";
}
