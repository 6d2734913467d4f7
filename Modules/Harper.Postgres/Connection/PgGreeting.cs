using Harper.Actors.Operations.Sql;
using Harper.Core.Postgres;
using Harper.Core.Sql.Postgres;

namespace Harper.Actors.Postgres;

/// <summary>Takes a connection from its first byte to a session.</summary>
internal sealed class PgGreeting(PgServer server, PgSocket socket, PgChannel channel)
{
    private readonly PgParts _parts = server.Parts;

    /// <summary>Null: the connection has only cancelled a statement, or has been served within TLS.</summary>
    public async Task<PgSession?> RunAsync(int process)
    {
        for (var asked = 0; ; asked++)
        {
            var first = await channel.ReadAsync(_parts.Limits.LogIn, hasKind: false).ConfigureAwait(false);
            var version = first.Int32();
            if (version == PgMessage.Cancel)
            {
                await _parts.Sessions.CancelAsync(first.Int32(), first.Int32()).ConfigureAwait(false);
                return null;
            }

            if (version is not (PgMessage.Tls or PgMessage.Gss) || asked == 2)
                return await LogInAsync(Parameters(first, version), process).ConfigureAwait(false);
            var secure = version == PgMessage.Tls ? socket.SecureAsync : null;
            channel.Replies.Encryption(secure is not null);
            await channel.FlushAsync().ConfigureAwait(false);
            if (secure is null) continue;
            await secure().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return null;
        }
    }

    private Dictionary<string, string> Parameters(PgMessage first, int version)
    {
        var given = version >> 16 == 3 ? first.Parameters() : throw PgError.NotServed($"the protocol {version >>> 16}.{version & 0xFFFF}", "use 3.0");
        var extensions = given.Keys.Where(name => name.StartsWith("_pq_.", StringComparison.Ordinal)).ToList();
        if (version != 3 << 16 || extensions.Count > 0) channel.Replies.Negotiate(extensions);
        extensions.ForEach(name => given.Remove(name));
        return given;
    }

    private async Task<PgSession> LogInAsync(Dictionary<string, string> given, int process)
    {
        if (server.WhyNoClients is { } why) throw PgError.Of("57P03", why);
        if (socket.ExceededLimit is { } limit) throw PgError.Of("53300", $"sorry, too many clients already: {limit}");
        if (!socket.IsPrivate)
            throw PgError.Of("28000", "a password crosses only inside TLS or on loopback: connect to postgres.securePort with sslmode=verify-full");
        if (!given.Remove("user", out var user)) throw PgError.Of("28000", "no user name specified in startup packet");
        channel.Replies.AskPassword();
        await channel.FlushAsync().ConfigureAwait(false);
        var answer = await channel.ReadAsync(_parts.Limits.LogIn).ConfigureAwait(false);
        var password = answer.Kind == 'p' ? answer.Text() : throw PgError.Protocol("expected password response");
        var logIn = _parts.LogInOf(user, password, socket.Remote.Address);
        var caller = await logIn().ConfigureAwait(false);
        SqlOperation.CheckListed(caller, "sql");
        given.Remove("database", out var database);
        var settings = await new InitialSettings(_parts).OfAsync(caller, user, database, process, socket.Closed).ConfigureAwait(false);
        channel.MaxBytes = PgLimits.MessageBytes;
        var isReplication = ReplicationCommands.Admit(given, caller, settings.Database);
        return new PgSession(_parts, logIn, caller, given.Aggregate(settings, (all, one) => all.With(one.Key, one.Value)), socket.Closed)
        {
            Remote = socket.Remote,
            IsReplication = isReplication,
            Warn = message => channel.Replies.Warning("01000", message),
        };
    }
}
