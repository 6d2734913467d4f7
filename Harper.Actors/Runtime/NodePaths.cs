namespace Harper.Actors.Node;

/// <summary>Names of the actors below /user, in one place. Names that come from outside are escaped for a path.</summary>
public static class NodePaths
{
    public const string Node = "node";
    public const string Certificates = "certificates";
    public const string Databases = "databases";
    public const string Tables = "tables";
    public const string Commit = "commit";
    public const string Log = "log";
    public const string Membership = "membership";
    public const string Peers = "peers";
    public const string Control = "control";
    public const string Analytics = "analytics";
    public const string Backups = "backups";
    internal const string Bucket = "bucket";
    public const string Jobs = "jobs";
    internal const string Subscribers = "subscribers";
    internal const string Comparison = "~comparison";
    internal const string Life = "life";
    internal const string Consensus = "consensus";
    internal const string Agreement = "agreement";
    internal const string Mqtt = "mqtt";
    internal const string Postgres = "postgres";
    public const string Admin = "admin";
    internal const string Components = "components";
    internal const string CatchUp = "catch-up";
    internal const string Accounts = "accounts";
    internal const string SignIn = "sign-in";

    internal const string Violations = "violations";
    internal const string Restarts = "restarts";

    /// <summary>Turns the name of a database, a table or a node into an actor name.</summary>
    public static string Escape(string name) => Uri.EscapeDataString(name) is var escaped && escaped.StartsWith('$') ? "%24" + escaped[1..] : escaped;

    /// <summary>Turns an actor name back into the name that <see cref="Escape"/> was given.</summary>
    public static string Unescape(string name) => Uri.UnescapeDataString(name);
}
