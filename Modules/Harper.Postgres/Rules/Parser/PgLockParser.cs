using Harper.Core.Agreement;

namespace Harper.Core.Sql.Postgres;

/// <summary>A clause such as FOR UPDATE.</summary>
/// <param name="Tables">Empty: all of its SELECT.</param>
internal sealed record PgLocking(int At, string Words, LockMode Mode, List<PgName> Tables, LockWait Wait);

/// <summary>Parses what asks for locks.</summary>
internal static class PgLockParser
{
    private static readonly (string Words, LockMode Mode)[] OfRows =
        [("update", LockMode.ForUpdate), ("no key update", LockMode.ForNoKeyUpdate), ("share", LockMode.ForShare), ("key share", LockMode.ForKeyShare)];

    private static readonly (string Words, LockMode Mode)[] OfTables =
    [
        ("access share mode", LockMode.AccessShare), ("row share mode", LockMode.RowShare), ("row exclusive mode", LockMode.RowExclusive),
        ("share update exclusive mode", LockMode.ShareUpdateExclusive), ("share mode", LockMode.Share),
        ("share row exclusive mode", LockMode.ShareRowExclusive), ("exclusive mode", LockMode.Exclusive), ("access exclusive mode", LockMode.AccessExclusive),
    ];

    /// <summary>The locking clauses of a query, if any come next.</summary>
    public static List<PgLocking> Clauses(PgTokens tokens)
    {
        List<PgLocking> clauses = [];
        for (var at = tokens.At; !tokens.Take("for", "read", "only") && tokens.Take("for"); at = tokens.At)
        {
            var (words, mode) = OneOf(OfRows, tokens);
            var tables = tokens.Take("of") ? tokens.List(tokens.Name) : [];
            var wait = tokens.Take("nowait") ? LockWait.Refuse : tokens.Take("skip", "locked") ? LockWait.Skip : LockWait.Wait;
            clauses.Add(new PgLocking(at, $"FOR {words.ToUpperInvariant()}", mode, tables, wait));
            tokens.LocksRows = true;
        }

        return clauses;
    }

    /// <summary>What follows LOCK.</summary>
    public static PgStatement.LockTables Statement(PgTokens tokens, PgQueryParser queries)
    {
        tokens.Take("table");
        var tables = tokens.List(queries.Table);
        var mode = tokens.Take("in") ? OneOf(OfTables, tokens).Mode : LockMode.AccessExclusive;
        return new PgStatement.LockTables(tables, mode, tokens.Take("nowait") ? LockWait.Refuse : LockWait.Wait);
    }

    private static (string Words, LockMode Mode) OneOf((string Words, LockMode Mode)[] modes, PgTokens tokens) =>
        Array.Find(modes, mode => tokens.Take(mode.Words.Split(' '))) is { Words: not null } found ? found : throw tokens.Unexpected();
}
