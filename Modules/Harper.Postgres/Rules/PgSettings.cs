using System.Collections.Immutable;
using System.Globalization;
using Harper.Core.Operations;
using Harper.Core.Postgres;
using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Postgres;

/// <summary>The parameters of a session. One that would change an answer takes only the values that are obeyed.</summary>
internal sealed record PgSettings(string User, string Database)
{
    public const string Version = "15.0";

    public const string Isolation = "transaction_isolation";

    private const string ReplicationRole = "session_replication_role";

    private const int MaxChars = 1000, MaxChanged = 100;

    /// <summary>A client is told of these whenever they change.</summary>
    public static readonly string[] Reported =
    [
        "server_version", "server_encoding", "client_encoding", "DateStyle", "IntervalStyle", "TimeZone", "integer_datetimes", "standard_conforming_strings",
        "application_name", "session_authorization", "default_transaction_read_only", "in_hot_standby",
    ];

    private static readonly (string Name, int Milliseconds)[] TimeUnits = [("d", 86_400_000), ("h", 3_600_000), ("min", 60_000), ("s", 1000), ("ms", 1)];

    /// <summary>The default of each, and the other spellings of it. Null: it takes other values.</summary>
    private static readonly Dictionary<string, (string Value, string[]? Same)> Known = new(StringComparer.OrdinalIgnoreCase)
    {
        ["server_version"] = (Version, []),
        ["server_version_num"] = ("150000", []),
        ["server_encoding"] = ("UTF8", []),
        ["client_encoding"] = ("UTF8", ["utf-8", "'utf-8'", "unicode", "sql_ascii"]),
        ["DateStyle"] = ("ISO, MDY", null),
        ["IntervalStyle"] = ("postgres", null),
        ["integer_datetimes"] = ("on", []),
        ["standard_conforming_strings"] = ("on", ["true"]),
        ["bytea_output"] = ("hex", ["escape"]),
        ["extra_float_digits"] = ("1", ["2", "3"]),
        ["lc_collate"] = ("C", []),
        ["lc_ctype"] = ("C.UTF-8", []),
        ["max_connections"] = ("", []),
        ["superuser_reserved_connections"] = ("0", []),
        ["is_superuser"] = ("", []),
        ["max_identifier_length"] = ("63", []),
        ["max_prepared_transactions"] = ("0", []),
        ["max_index_keys"] = ("32", []),
        ["max_replication_slots"] = ($"{PgLimits.ReplicationSlots}", []),
        ["wal_level"] = ("logical", []),
        ["data_directory_mode"] = ("0700", []),
        ["in_hot_standby"] = ("off", []),
        ["role"] = ("none", []),
        ["session_authorization"] = ("", []),
        ["synchronous_commit"] = ("on", ["off", "local"]),
        ["transaction_isolation"] = ("read committed", null),
        ["default_transaction_isolation"] = ("read committed", null),
        ["transaction_read_only"] = ("off", null),
        ["default_transaction_read_only"] = ("off", null),
        ["TimeZone"] = ("UTC", null),
        ["search_path"] = ("", null),
        ["application_name"] = ("", null),
        ["client_min_messages"] = ("notice", null),
        ["statement_timeout"] = ("0", null),
        ["idle_in_transaction_session_timeout"] = ("0", null),
        ["lock_timeout"] = ("0", null),
        [ReplicationRole] = ("origin", null),
        ["row_security"] = ("on", null),
        [TextSearch.SearchConfiguration.Setting] = ("pg_catalog.english", null),
        ["lc_monetary"] = ("C", []),
        ["lc_numeric"] = ("C", []),
        ["lc_time"] = ("C", []),
        ["array_nulls"] = ("on", ["true"]),
        ["default_with_oids"] = ("off", ["false"]),
        ["transaction_timeout"] = ("0", []),
        ["idle_session_timeout"] = ("0", []),

        // These steer what a node does not have, so every value is obeyed.
        ["check_function_bodies"] = ("on", null),
        ["default_table_access_method"] = ("heap", null),
        ["default_tablespace"] = ("", null),
        ["default_toast_compression"] = ("pglz", null),
        ["enable_bitmapscan"] = ("on", null),
        ["enable_hashjoin"] = ("on", null),
        ["enable_indexscan"] = ("on", null),
        ["enable_mergejoin"] = ("on", null),
        ["enable_nestloop"] = ("on", null),
        ["enable_seqscan"] = ("on", null),
        ["escape_string_warning"] = ("on", null),
        ["jit"] = ("off", null),
        ["lc_messages"] = ("C", null),
        ["maintenance_work_mem"] = ("64MB", null),
        ["max_parallel_workers_per_gather"] = ("2", null),
        ["plan_cache_mode"] = ("auto", null),
        ["random_page_cost"] = ("4", null),
        ["synchronize_seqscans"] = ("on", null),
        ["work_mem"] = ("4MB", null),
        ["xmloption"] = ("content", null),
    };

    /// <summary>Differs from <see cref="User"/> within a SECURITY DEFINER function.</summary>
    public string CurrentUser { get => field ?? User; init; }

    public int ProcessId { get; init; }

    /// <summary>Returns the ID of the session's current transaction, given its start time.</summary>
    public Func<DateTimeOffset, long> TransactionId { get; init; } = _ => throw PgError.NotServed("txid_current in this place");

    /// <summary>The same, without assigning one. Any thread may call it.</summary>
    public Func<DateTimeOffset, long?> AssignedTransactionId { get; init; } = _ => null;

    /// <summary>Null outside a session.</summary>
    public SessionRandom? Seeded { get; init; }

    public int MaxConnections { get; init; }

    public IRoutineLanguages Languages { get; init; } = null!;

    /// <summary>Whether an active stored user is a super_user. Null if there is no such user.</summary>
    public Func<string, bool?> IsSuperUser { get; init; } = _ => throw PgError.NotServed("another user's privileges in this place");

    /// <summary>Reads the rules of a zone by its name; null: there is none.</summary>
    public Func<string, Func<long, long>?> FindZone { get; init; } = _ => null;

    /// <summary>The time for <c>uuidv7()</c> in 4,096ths of a millisecond since 1970. Each call returns a greater value.</summary>
    public Func<long> UuidTime { get; init; } = () => throw PgError.NotServed("uuidv7 in this place");

    /// <summary>Whether every member of the cluster has announced that it runs 0.4.0 or later.</summary>
    public Func<bool> MayStoreExtendedValues { get; init; } = () => true;

    /// <summary>Returns so many cryptographically strong random bytes.</summary>
    public Func<int, byte[]> RandomBytes { get; init; } = _ => throw PgError.NotServed("random bytes in this place");

    public PgZone Zone { get; private init; } = PgZone.Utc;

    /// <summary>The schemas in which a bare name is sought.</summary>
    public string[] Path { get; private init; } = [Database];

    /// <summary>Whether the user was a super_user at login.</summary>
    public bool MayBeReplica { get; init; }

    /// <summary>Foreign keys are neither checked nor acted on.</summary>
    public bool IsReplica { get; private init; }

    /// <summary>All statements of a transaction read the same moment.</summary>
    public bool ReadsOneMoment { get; private init; }

    public bool IsReadOnly { get; private init; }

    /// <summary>Reads do not wait for the leader.</summary>
    public bool ReadsLocally { get; private init; }

    public bool HasRowSecurity { get; private init; } = true;

    /// <summary>Equal for sessions of one database that bind a statement alike.</summary>
    public string BindingKey { get; private init; } = "";

    private bool HasTimeouts { get; init; }

    /// <summary>As <c>pg_settings</c> has them, with timeouts as plain numbers.</summary>
    public IEnumerable<(string Name, string Value, string? Unit)> All => Known.Keys.Order(StringComparer.OrdinalIgnoreCase).Select(name =>
        name.EndsWith("_timeout", StringComparison.Ordinal) ? (name, $"{Milliseconds(this[name])}", "ms") : (name, this[name], (string?)null));

    private ImmutableDictionary<string, string> Changed { get; init; } = ImmutableDictionary.Create<string, string>(StringComparer.OrdinalIgnoreCase);

    public string this[string name] => Find(name) ?? throw Unknown(name);

    public static string Spelled(string name) => Known.Keys.FirstOrDefault(known => known.Equals(name, StringComparison.OrdinalIgnoreCase)) ?? name;

    public string? Find(string name) => Changed.GetValueOrDefault(name) ?? name switch
    {
        "search_path" => PgNames.Quoted(Database),
        "session_authorization" => User,
        "max_connections" => MaxConnections.ToString(CultureInfo.InvariantCulture),
        "is_superuser" => MayBeReplica ? "on" : "off",
        Isolation => Find("default_transaction_isolation"),
        "transaction_read_only" => Find("default_transaction_read_only"),
        _ => Known.GetValueOrDefault(name).Value,
    };

    /// <summary>Null: there is no such limit.</summary>
    public TimeSpan? Timeout(string name) =>
        HasTimeouts && Changed.TryGetValue(name, out var value) && Milliseconds(value) is > 0 and var length ? TimeSpan.FromMilliseconds(length) : null;

    public PgSettings With(string name, string value)
    {
        name = Spelled(name);
        if (!Known.TryGetValue(name, out var known) && !name.Contains('.')) throw Unknown(name);
        if (value.Length + name.Length > MaxChars || (Changed.Count >= MaxChanged && !Changed.ContainsKey(name)))
            throw PgError.Of("54000", $"a session has at most {MaxChanged} parameters of {MaxChars} characters");
        if (known.Same is { } same)
        {
            var initial = known.Value is "" ? this[name] : known.Value;
            if (name == "role" && value == User) return this with { Changed = Changed.SetItem(name, value) };
            if (!same.Append(initial).Contains(value, StringComparer.OrdinalIgnoreCase))
                throw PgError.NotServed($"{name} = {SqlText.Short(value)}", RemedyFor(name));

            // The alternatives of these are distinct values, which SHOW returns. Those of the others are only spellings.
            return name is "extra_float_digits" or "synchronous_commit" or "bytea_output" or "role"
                ? Storing(name, value.ToLowerInvariant()) : this;
        }

        value = SettingValues.Validated(name, value, this);
        if (known.Value is "on" or "off") value = PgText.Truth(value) ? "on" : "off";
        if (name is Isolation or "default_transaction_isolation") value = LevelOf(name, value);
        if (name == ReplicationRole) value = ReplicationRoleOf(value);
        if (name == "IntervalStyle") value = IntervalStyles.Named(value);
        if (known.Value == "0") value = TimeoutOf(name, value);
        return Storing(name, value) with
        {
            Zone = name == "TimeZone" ? PgZone.Of(value, this, isSetting: true) : Zone,
            Path = name == "search_path" ? PgNames.Split(value, ',') : Path,
        };
    }

    public PgSettings AsUser(string user)
    {
        var next = this with { CurrentUser = user };
        return next with { BindingKey = next.NewBindingKey() };
    }

    public static OperationError ReplicaRoleDenied() => PgError.Of("42501", $"permission denied to set parameter \"{ReplicationRole}\"");

    /// <summary>A new parameter counts as one that affects binding, unless it is listed here.</summary>
    private static bool AffectsBinding(string name) => name is not ("application_name" or "client_min_messages") && !name.Contains('.')
        && !name.Contains("transaction_", StringComparison.Ordinal) && !name.EndsWith("_timeout", StringComparison.Ordinal);

    /// <summary>Stores a value, and computes what every statement asks for.</summary>
    private PgSettings Storing(string name, string value)
    {
        var next = this with { Changed = Changed.SetItem(name, value) };
        return next with
        {
            IsReplica = next[ReplicationRole] == "replica",
            ReadsOneMoment = next[Isolation] is "repeatable read" or "serializable",
            IsReadOnly = next["transaction_read_only"] == "on",
            ReadsLocally = next.Find("harper.read") == "local",
            HasRowSecurity = next["row_security"] == "on",
            HasTimeouts = HasTimeouts || (name.EndsWith("_timeout", StringComparison.Ordinal) && value != "0"),
            BindingKey = AffectsBinding(name) ? next.NewBindingKey() : BindingKey,
        };
    }

    private string NewBindingKey()
    {
        IEnumerable<string> values = Changed.Where(one => AffectsBinding(one.Key))
            .Select(one => $"{one.Key}={one.Value}").Order(StringComparer.Ordinal);
        var user = this["search_path"].Contains(PgCatalog.UserSchema, StringComparison.OrdinalIgnoreCase) ? CurrentUser : "";
        if (CurrentUser != User) values = values.Append("definer");
        return string.Join('\0', values.Append(user));
    }

    private string ReplicationRoleOf(string value) => value.ToLowerInvariant() switch
    {
        "replica" when !MayBeReplica => throw ReplicaRoleDenied(),
        ("origin" or "replica" or "local") and var role => role,
        _ => throw PgError.BadArgument($"invalid value for parameter \"{ReplicationRole}\": \"{SqlText.Short(value)}\""),
    };

    private static string LevelOf(string name, string value) =>
        value.ToLowerInvariant() is ("read uncommitted" or "read committed" or "repeatable read" or "serializable") and var level ? level
            : throw PgError.BadArgument($"invalid value for parameter \"{name}\": \"{SqlText.Short(value)}\"");

    /// <summary>Like PostgreSQL, uses the largest unit that gives a whole number.</summary>
    private static string TimeoutOf(string name, string value)
    {
        var length = Milliseconds(value);
        if (length is < 0 or > int.MaxValue) throw PgError.BadArgument($"{value} is outside the valid range of {name}");
        var unit = Array.Find(TimeUnits, one => length % one.Milliseconds == 0);
        return length == 0 ? "0" : $"{length / unit.Milliseconds}{unit.Name}";
    }

    private static long Milliseconds(string value) =>
        decimal.TryParse(value, NumberStyles.Float, CultureInfo.InvariantCulture, out var count) ? long.CreateSaturating(Math.Round(count))
            : (long)(PgInterval.Parse(value).Length / 1000);

    private static OperationError Unknown(string name) => PgError.NotServed($"the parameter \"{SqlText.Short(name)}\"", "SHOW ALL lists those that are");

    /// <summary>libpq takes the encoding from the terminal or the locale, so its user has never chosen one.</summary>
    private string RemedyFor(string name) =>
        name == "client_encoding" ? "texts travel in UTF8, so set PGCLIENTENCODING=UTF8 and let the terminal use UTF-8"
        : name == "role" ? "connect as that user"
        : name == "bytea_output" ? "use hex or escape" : $"it is always {this[name]}";
}
