using System.Collections.Immutable;
using Harper.Actors.Data;
using Harper.Actors.Databases;
using Harper.Actors.Operations;
using Harper.Actors.Operations.Sql;
using Harper.Core.Identity;
using Harper.Core.Operations;
using Harper.Core.Permissions;
using Harper.Core.Postgres;
using Harper.Core.Schema;
using Harper.Core.Sql.Postgres;
using Harper.Core.Transactions;

namespace Harper.Actors.Postgres;

/// <summary>Runs LISTEN, UNLISTEN and NOTIFY for one session, and passes the notifications of its channels to its client (ADR 56).</summary>
internal sealed class SessionNotifications(PgSession session) : ISessionNotifications
{
    private static readonly string[] WriteOperations = ["insert", "update", "upsert", "delete", "publish"];

    private ImmutableList<string> _channels = [];
    private (NotificationFeed Feed, NotificationQueue.Listener Listener)? _listening;

    /// <summary>Interrupts the connection's wait for its client. Any thread may call it.</summary>
    public Action Wake { get; set; } = () => { };

    public IReadOnlyList<string> Channels => _channels;

    public bool IsListening => _listening is not null;

    public bool HasUnread => _listening is var (feed, listener) && feed.HasUnread(listener);

    public double QueueUsage => Database is { } database ? FeedOf(database).Usage : 0;

    private PgTransaction Transaction => session.Transaction;

    private DatabaseName Name => new(Transaction.Settings.Database);

    private IDatabaseHandle? Database => session.Parts.Data.Databases.Find(Name);

    private bool OwnsDatabase => session.Caller.SuperUser || session.Caller.Role.MayStructure(Name);

    /// <returns>The tag.</returns>
    public string Run(NotificationCommand command)
    {
        var channels = Transaction.PendingNotifications.Channels ?? _channels;
        switch (command)
        {
            case { Tag: "NOTIFY" }:
                Notify(new Notification(command.Channel!, command.Payload));
                break;
            case { Tag: "LISTEN", Channel: { } channel } when !channels.Contains(channel):
                if (!MayListen()) throw PgError.Of("42501", "permission denied for LISTEN: it needs read access to the database without row-level security");
                if (Database?.Engine is { Positions.ReceivesFilteredRows: true, Catalog.IsFullyLocal: false })
                    throw PgError.NotServed("LISTEN on an edge node with a row filter", "notifications are not sent to it, so connect to a hub");
                if (channels.Count >= PgLimits.Channels) throw PgError.Of("54000", $"a connection listens on at most {PgLimits.Channels} channels");
                Change(channels.Add(channel));
                break;
            case { Tag: "UNLISTEN" } when !channels.IsEmpty:
                Change(command.Channel is { } named ? channels.Remove(named) : []);
                break;
        }

        return command.Tag;

        void Change(ImmutableList<string> next) => Transaction.PendingNotifications = Transaction.PendingNotifications with { Channels = next };
    }

    public void Notify(Notification notification)
    {
        DatabaseLookup.RefuseOwnSchema(Name);
        if (Name == DatabaseName.Mqtt || !(OwnsDatabase || HasGrant(Grants.Insert | Grants.Update | Grants.Delete)))
            throw PgError.Of("42501", "permission denied for NOTIFY: it needs write access to a table of the database");
        if (!Array.Exists(WriteOperations, operation => SqlOperation.IsListed(session.Caller, operation)))
            throw PgError.Of("42501", "permission denied for NOTIFY: the 'operations' list of this role allows no writes");
        RefuseSeparateCommit(Transaction.Pending);
        Transaction.PendingNotifications = Transaction.PendingNotifications.With(notification);
        session.Hold(0);
    }

    /// <summary>The write that carries the transaction's notifications, which commits with these rows.</summary>
    public async Task<LocalWrite> PrepareWriteAsync(PendingRows rows)
    {
        RefuseSeparateCommit(rows);
        if (rows.Schema is null && !HasCatalog()) await CreateCatalogAsync().ConfigureAwait(false);
        return new NotificationBatch(Transaction.Settings.ProcessId, Transaction.PendingNotifications.Outgoing).ToWrite();
    }

    /// <summary>Starts to listen before the commit, so that the session gets the notifications of its own transaction.</summary>
    public async Task PrepareListeningAsync(ImmutableList<string> channels)
    {
        if (!channels.Except(_channels).Any()) return;
        await Transaction.Locks.TryFindNamesAsync(default).ConfigureAwait(false);
        if (Database is null) await CreateCatalogAsync().ConfigureAwait(false);
        if (_listening is var (current, listener))
        {
            current.SetChannels(listener, channels.Union(_channels));
            return;
        }

        var feed = FeedOf(session.Parts.Data.Databases.Require(Name, 404));
        _listening = (feed, feed.Add(channels, Wake));
    }

    /// <param name="channels">Null if the commit has failed, so that the previous ones stay.</param>
    public void SetChannels(ImmutableList<string>? channels)
    {
        _channels = channels ?? _channels;
        if (_listening is not var (feed, listener)) return;
        feed.SetChannels(listener, _channels);
        if (!_channels.IsEmpty) return;
        feed.Remove(listener);
        _listening = null;
    }

    /// <summary>Adds the unread notifications to the replies. The session must not be in a transaction.</summary>
    public async ValueTask DeliverAsync(PgChannel client)
    {
        if (_listening is not var (feed, listener)) return;
        feed.CatchUp();

        // Without a limit, a steady stream would keep the connection from reading its client.
        for (var bytes = 0L; bytes < PgLimits.NotificationBytes && feed.Take(listener) is { } encoded; bytes += encoded.Length)
        {
            await session.CheckRightsAsync().ConfigureAwait(false);
            if (!MayListen()) throw new PgFarewell("42501", "terminating connection because its user may no longer LISTEN");
            var batch = NotificationBatch.Decode(encoded);
            foreach (var (channel, payload) in batch.Items)
            {
                if (listener.Channels.Contains(channel)) client.Replies.Notification(batch.ProcessId, channel, payload);
                if (client.Replies.IsFull) await client.FlushAsync().ConfigureAwait(false);
            }
        }
    }

    /// <summary>The protocol has no other way to tell a listener that it must read the current state again.</summary>
    public void EndIfMissed()
    {
        if (_listening is var (feed, listener) && feed.FailureOf(listener) is var (state, reason))
            throw new PgFarewell(state, $"terminating connection because it has missed notifications: {reason}. Reconnect, and LISTEN again");
    }

    private NotificationFeed FeedOf(IDatabaseHandle database) =>
        session.Parts.NotificationFeeds.GetValue(database, _ => new NotificationFeed(session.Parts.Data.Databases, database));

    private bool HasCatalog() => Database?.Engine.Catalog.FindStored(HiddenTables.Sequences) is not null;

    private bool HasGrant(Grants any) => session.Caller.Role.Tables.Any(table => table.Key.Database == Name.Value && (table.Value.Granted & any) != 0);

    /// <summary>Payloads often contain rows, and no policy can filter them.</summary>
    private bool MayListen()
    {
        if (OwnsDatabase) return true;
        if (!HasGrant(Grants.Read) || Database?.Engine.Catalog is not { } catalog) return false;
        return session.Caller.Rules is not { } rules || !rules.MayLimit(catalog) || catalog.Tables.Values.All(table => rules.On(catalog, table) is null);
    }

    private void RefuseSeparateCommit(PendingRows rows)
    {
        if ((rows.Schema?.Database ?? rows.First?.Database ?? Name) != Name)
            throw PgError.NotServed("NOTIFY in a transaction that writes to another database", "connect to that database, or commit between them");
        if (rows.First?.Table is { HasLocks: false } table)
            throw PgError.NotServed($"NOTIFY in a transaction that writes to the eventually consistent table \"{table.Name}\"",
                "commit between them, or give the table constraints = local");
    }

    /// <summary>A database gets its hidden tables with its first catalog row. That commit also checks the versions of the members.</summary>
    private async Task CreateCatalogAsync()
    {
        var database = Database ?? (await session.Parts.Data.Databases.CreateAsync(Name).ConfigureAwait(false)).Database;
        var declaration = new DatabaseDeclaration();
        var writes = session.Parts.Data.Writes.NewList();
        writes.Add(new SchemaRow(declaration.RowKey, declaration).ToWrite());
        try
        {
            var node = new Caller(session.Caller.User, SuperUser: true);
            await Transaction.Locks.CommitAsync(node, database, writes, isLast: false, default).ConfigureAwait(false);
        }
        catch (OperationError error) when (error.Status == 412)
        {
            // Another session has declared the database first.
        }
    }
}
