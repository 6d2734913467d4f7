using System.Collections.Immutable;
using Harper.Core.Operations;
using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Postgres;

/// <summary>The parameters of a session. One that would change an answer takes only the values that are obeyed.</summary>
internal sealed record PgSettings(string User, string Database)
{
    public const string Version = "15.0";

    private const int MaxChars = 1000, MaxChanged = 100;

    /// <summary>A client is told of these whenever they change.</summary>
    public static readonly string[] Reported =
    [
        "server_version", "server_encoding", "client_encoding", "DateStyle", "IntervalStyle", "TimeZone", "integer_datetimes", "standard_conforming_strings",
        "application_name", "session_authorization", "default_transaction_read_only", "in_hot_standby",
    ];

    /// <summary>The default of each, and the other spellings of it. Null: it takes other values.</summary>
    private static readonly Dictionary<string, (string Value, string[]? Same)> Known = new(StringComparer.OrdinalIgnoreCase)
    {
        ["server_version"] = (Version, []),
        ["server_version_num"] = ("150000", []),
        ["server_encoding"] = ("UTF8", []),
        ["client_encoding"] = ("UTF8", ["utf-8", "'utf-8'", "unicode", "sql_ascii"]),
        ["DateStyle"] = ("ISO, MDY", ["iso", "iso,mdy"]),
        ["IntervalStyle"] = ("postgres", []),
        ["integer_datetimes"] = ("on", []),
        ["standard_conforming_strings"] = ("on", ["true"]),
        ["bytea_output"] = ("hex", []),
        ["extra_float_digits"] = ("1", ["2", "3"]),
        ["lc_collate"] = ("C", []),
        ["lc_ctype"] = ("C.UTF-8", []),
        ["max_identifier_length"] = ("63", []),
        ["max_index_keys"] = ("32", []),
        ["in_hot_standby"] = ("off", []),
        ["role"] = ("none", []),
        ["session_authorization"] = ("", []),
        ["synchronous_commit"] = ("on", ["off", "local"]),
        ["transaction_isolation"] = ("read committed", ["read uncommitted"]),
        ["default_transaction_isolation"] = ("read committed", ["read uncommitted"]),
        ["transaction_read_only"] = ("off", null),
        ["default_transaction_read_only"] = ("off", null),
        ["TimeZone"] = ("UTC", null),
        ["search_path"] = ("", null),
        ["application_name"] = ("", null),
        ["client_min_messages"] = ("notice", null),
        ["statement_timeout"] = ("0", null),
        ["idle_in_transaction_session_timeout"] = ("0", null),
        ["lock_timeout"] = ("0", null),
        ["jit"] = ("off", null),
    };

    public int ProcessId { get; init; }

    /// <summary>Reads the rules of a zone by its name; null: there is none.</summary>
    public Func<string, Func<long, long>?> FindZone { get; init; } = _ => null;

    public PgZone Zone { get; private init; } = PgZone.Utc;

    /// <summary>The schemas in which a bare name is sought.</summary>
    public string[] Path { get; private init; } = [Database];

    public IEnumerable<(string Name, string Value)> All => Known.Keys.Order(StringComparer.OrdinalIgnoreCase).Select(name => (name, this[name]));

    private ImmutableDictionary<string, string> Changed { get; init; } = ImmutableDictionary.Create<string, string>(StringComparer.OrdinalIgnoreCase);

    public string this[string name] => Find(name) ?? throw Unknown(name);

    public static string Spelled(string name) => Known.Keys.FirstOrDefault(known => known.Equals(name, StringComparison.OrdinalIgnoreCase)) ?? name;

    public string? Find(string name) => Changed.GetValueOrDefault(name) ?? name switch
    {
        "search_path" => PgNames.Quoted(Database),
        "session_authorization" => User,
        "transaction_read_only" => Find("default_transaction_read_only"),
        _ => Known.GetValueOrDefault(name).Value,
    };

    /// <summary>Null: there is no such limit.</summary>
    public TimeSpan? Timeout(string name) =>
        Changed.TryGetValue(name, out var value) && Milliseconds(value) is > 0 and var length ? TimeSpan.FromMilliseconds(length) : null;

    public PgSettings With(string name, string value)
    {
        name = Spelled(name);
        if (!Known.TryGetValue(name, out var known) && !name.Contains('.')) throw Unknown(name);
        if (value.Length + name.Length > MaxChars || (Changed.Count >= MaxChanged && !Changed.ContainsKey(name)))
            throw PgError.Of("54000", $"a session has at most {MaxChanged} parameters of {MaxChars} characters");
        if (known.Same is { } same)
        {
            return same.Append(this[name]).Contains(value, StringComparer.OrdinalIgnoreCase) ? this
                : throw PgError.NotServed($"{name} = {SqlText.Short(value)}", $"it is always {this[name]}");
        }

        if (name.EndsWith("read_only", StringComparison.Ordinal)) value = PgText.Truth(value) ? "on" : "off";
        if (known.Value == "0" && Milliseconds(value) is < 0 or > int.MaxValue) throw PgError.BadArgument($"{value} is outside the valid range of {name}");
        return this with
        {
            Changed = Changed.SetItem(name, value),
            Zone = name == "TimeZone" ? PgZone.OfSetting(value, this) : Zone,
            Path = name == "search_path" ? PgNames.Split(value, ',') : Path,
        };
    }

    private static long Milliseconds(string value) => long.TryParse(value, out var count) ? count : (long)(PgInterval.Parse(value).Length / 1000);

    private static OperationError Unknown(string name) => PgError.NotServed($"the parameter \"{SqlText.Short(name)}\"", "SHOW ALL lists those that are");
}
