using System.Collections.Frozen;

namespace Harper.Host.Configuration;

/// <summary>
/// Variables or flags that only tell a start what to do. They are no configuration keys and stand in no file. Variables of the original that mean nothing here
/// are accepted and ignored.
/// </summary>
internal static class StartVariables
{
    public const string AdministratorName = "HDB_ADMIN_USERNAME";
    public const string AdministratorPassword = "HDB_ADMIN_PASSWORD";
    public const string DefaultsMode = "DEFAULTS_MODE";
    public const string LeaderUrl = "HDB_LEADER_URL";
    public const string LeaderUsername = "HDB_LEADER_USERNAME";
    public const string LeaderPassword = "HDB_LEADER_PASSWORD";
    public const string LeaderToken = "HDB_LEADER_TOKEN";
    public const string JoinToken = "HDB_JOIN_TOKEN";
    public const string Seeds = "HDB_SEEDS";

    /// <summary>The short flag for <see cref="JoinToken"/>. It is no variable, because other programs may use such a plain name.</summary>
    public const string JoinFlag = "join";

    private static readonly FrozenSet<string> All = FrozenSet.ToFrozenSet(
    [
        AdministratorName, AdministratorPassword, DefaultsMode, LeaderUrl, LeaderUsername, LeaderPassword, LeaderToken, "TC_AGREEMENT", "HDB_CLONE_OVERTOP", "CLONE_KEYS", "CLONE_USING_WS",
        "CLONE_SSH_KEYS", "NO_START", "HDB_CLONE_SYNC_TIMEOUT", "HDB_CLONE_CHECK_INTERVAL", "CLONE_NODE_UPDATE_STATUS", "HDB_FETCH",
        JoinToken, JoinFlag, Seeds,
    ], StringComparer.OrdinalIgnoreCase);

    public static bool Has(string name) => All.Contains(name);
}
