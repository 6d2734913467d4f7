using Harper.Core.Sql.Syntax;
using static Harper.Core.Sql.Postgres.PgStatement;

namespace Harper.Core.Sql.Postgres;

/// <summary>Parses the statements about a session and its transaction.</summary>
internal sealed class PgCommandParser(PgTokens tokens)
{
    public const string AdviceForSnapshots = "sessions cannot share a snapshot, so run pg_dump without --jobs";

    private const string RoleRemedy = "use the operation alter_role";

    private static readonly string[] Refused =
    [
        "cluster", "load", "import foreign schema", "reassign owned", "security label",
    ];

    /// <summary>Null: the statement is none of these.</summary>
    public PgStatement? Parse()
    {
        RefuseOthers();
        var word = tokens.TakeAny(
            "begin", "start", "commit", "end", "rollback", "abort", "savepoint", "release", "set", "reset", "show", "discard", "deallocate", "close", "fetch",
            "move", "listen", "unlisten", "notify");
        if (word is "begin" or "start" or "commit" or "end" or "rollback" or "abort") tokens.TakeAny("work", "transaction");
        tokens.Refuse("and chain", "send BEGIN again");
        tokens.Refuse("prepared", name: "COMMIT PREPARED or ROLLBACK PREPARED");
        return word switch
        {
            "begin" or "start" => new Set(word == "begin" ? "BEGIN" : "START TRANSACTION", IsLocal: true, Modes("")),
            "commit" or "end" => new Command("COMMIT"),
            "rollback" or "abort" => new Command("ROLLBACK", tokens.Take("to") ? NameAfter("savepoint") : null),
            "savepoint" or "release" => new Command(word.ToUpperInvariant(), NameAfter("savepoint")),
            "set" when tokens.Take("constraints") =>
                new SetConstraints(tokens.Take("all") ? [] : tokens.List(tokens.Path), tokens.Take("deferred") || tokens.Before("immediate", false)),
            "set" => Setting(),
            "reset" => tokens.Take("all") ? new Command("RESET") : new Set("RESET", IsLocal: false, [(Parameter(), null)]),
            "show" => Shown(tokens.At),
            "discard" when tokens.Take("temporary") => new Command("DISCARD TEMP"),
            "discard" => new Command("DISCARD " + (tokens.TakeAny("all", "plans", "sequences", "temp") ?? throw tokens.Unexpected()).ToUpperInvariant()),
            "deallocate" =>
                tokens.Take("all") || tokens.Take("prepare", "all") ? new Command("DEALLOCATE ALL") : new Command("DEALLOCATE", NameAfter("prepare")),
            "close" => tokens.Take("all") ? new Command("CLOSE CURSOR ALL") : new Command("CLOSE CURSOR", tokens.Name().Value),
            "fetch" or "move" => Fetching(word == "move"),
            "listen" or "unlisten" or "notify" => NotificationCommand.Parse(word, tokens),
            _ => null,
        };
    }

    private void RefuseOthers()
    {
        tokens.Refuse("merge", "use INSERT with ON CONFLICT");
        tokens.Refuse("grant", RoleRemedy, "GRANT on objects other than functions");
        tokens.Refuse("revoke", RoleRemedy, "REVOKE on objects other than functions");
        foreach (var command in Refused) tokens.Refuse(command);
    }

    private string NameAfter(string optional)
    {
        tokens.Take(optional);
        return tokens.Name().Value;
    }

    private string Parameter() => tokens.Take("time", "zone") ? "timezone" : tokens.Take("transaction", "isolation", "level") ? "transaction_isolation"
        : tokens.Take("session", "authorization") ? "session_authorization" : tokens.Take("names") ? "client_encoding" : tokens.Take("schema") ? "search_path"
        : string.Join('.', tokens.Path());

    private Show Shown(int at)
    {
        if (tokens.Take("all"))
            return new Show(
                new PgQuery.Select(at, [Item("name"), Current(), Item("short_desc", "description")], new PgFrom.Table(at, [new(SystemTables.Settings)])));
        var name = PgSettings.Spelled(Parameter());
        return new Show(
            new PgQuery.Select(at, [new PgItem(new PgTerm.Function(at, "current_setting", new PgTerm.Constant(at, name, PgType.Text)), name)], null));

        PgItem Current() => new(new PgTerm.Function(at, "current_setting", new PgTerm.Named(at, [new("name")])), "setting");

        PgItem Item(string column, string? alias = null) => new(new PgTerm.Named(at, [new(column)]), alias);
    }

    private PgStatement Setting()
    {
        if (ImportSnapshot.Parse(tokens) is { } import) return import;
        if (tokens.Take("session", "characteristics", "as", "transaction")) return new Set("SET", IsLocal: false, Modes("default_"));
        tokens.Refuse("transaction snapshot", AdviceForSnapshots, "SET TRANSACTION SNAPSHOT");
        if (tokens.Take("transaction")) return new Set("SET", IsLocal: true, Modes(""));
        var (isLocal, name) = (!tokens.Is("session", "authorization") && tokens.TakeAny("session", "local") == "local", Parameter());
        tokens.TakeAny("to", "=");
        if (name == "timezone" && tokens.Take("interval")) return new Set("SET", isLocal, [(name, PgZone.NameOf(Offset()))]);
        var isReset = tokens.Take("default") || (name == "timezone" && tokens.Take("local"));
        var value = isReset ? null : string.Join(", ", tokens.List(Value));
        return new Set("SET", isLocal || name == "transaction_read_only", [(name, value)]);

        string Value() => tokens.IsAtEnd ? throw tokens.Unexpected() : name == "search_path" ? PgNames.Quoted(tokens.Take().Value)
            : tokens.TakeAny("-", "+") + tokens.Take().Value;
    }

    /// <summary>What follows INTERVAL in SET TIME ZONE. Its last field is the unit of a bare number, and cuts off what is finer.</summary>
    private PgInterval Offset()
    {
        var text = tokens.Text();
        var unit = tokens.Take("hour", "to", "minute") ? "minute" : tokens.TakeAny("hour") ?? "second";
        var span = PgInterval.Parse(text.Any(letter => letter == ':' || char.IsLetter(letter)) ? text : $"{text} {unit}");
        return new PgInterval(span.Months, span.Days, span.Micros - (span.Micros % PgInterval.OfUnit(unit)!.Micros));
    }

    private List<(string, string?)> Modes(string prefix)
    {
        List<(string, string?)> modes = [];
        while (!tokens.IsAtEnd)
        {
            if (tokens.Take("isolation", "level"))
                modes.Add((prefix + "transaction_isolation", tokens.TakeAny("serializable") ?? $"{tokens.Label()} {tokens.Label()}"));
            else if (tokens.Take("read")) modes.Add((prefix + "transaction_read_only", tokens.Take("only") ? "on" : tokens.Before("write", "off")));
            else if (tokens.TakeAny(",", "not", "deferrable") is null) throw tokens.Unexpected();
        }

        return modes;
    }

    private Fetch Fetching(bool isMove)
    {
        tokens.TakeAny("forward", "next");
        var count = tokens.Take("all") ? long.MaxValue : tokens.Current.Kind == TokenKind.Number ? tokens.Count() : 1;
        if (count == 0 || tokens.IsAny("backward", "prior", "first", "last", "absolute", "relative", "-"))
            throw PgError.NotServed("a cursor that does not move forward");
        tokens.TakeAny("from", "in");
        return new Fetch(tokens.Name().Value, count, isMove);
    }
}
