namespace Harper.Core.Sql.Postgres;

/// <summary>LISTEN, UNLISTEN or NOTIFY.</summary>
/// <param name="Channel">Null for <c>UNLISTEN *</c>.</param>
internal sealed record NotificationCommand(string Tag, string? Channel, string Payload = "") : PgStatement
{
    /// <summary>Parses what follows the keyword.</summary>
    public static NotificationCommand Parse(string keyword, PgTokens tokens)
    {
        var channel = keyword == "unlisten" && tokens.Take("*") ? null : ObjectNames.Cut(tokens.Name().Value, PendingNotifications.MaxChannelBytes);
        var payload = keyword == "notify" && tokens.Take(",") ? tokens.Text() : "";
        return new NotificationCommand(keyword.ToUpperInvariant(), channel, payload);
    }
}
