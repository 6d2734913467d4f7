using System.Text.Json;
using Harper.Actors.Data;
using Harper.Actors.Databases;
using Harper.Actors.Routing;
using Harper.Core.Json;
using Harper.Core.Keys;
using Harper.Core.Messages;
using Harper.Core.Residency;
using Harper.Core.TransactionLog;
using Harper.Core.Transactions;

namespace Harper.Actors.Operations.Logs;

/// <summary>Writes what a search of the log finds, each entry as soon as it is found: by time as a list, by user or by key as a list for each.</summary>
/// <param name="keys">The keys that are searched for, in the order in which they were given.</param>
/// <param name="readable">The attributes that the caller may read; null: all.</param>
internal sealed class LogAnswer(IDatabaseHandle database, LogArguments arguments, List<KeyName> keys, string? keyType, JsonSelection? readable)
{
    private bool IsByKey => arguments.Search == AuditSearch.HashValue;

    /// <summary>Null: the table is not routed, so this node's log has all its changes.</summary>
    public RoutedTable? Routed { get; init; }

    public async ValueTask WriteAsync(Utf8JsonWriter json, CancellationToken cancellation)
    {
        await database.WaitForShownAsync(cancellation).ConfigureAwait(false);
        var all = Routed is null
            ? LogWalk.Of(database, arguments.Table, arguments.From, arguments.To).ToAsyncEnumerable()
            : LogWalk.Of(Routed, arguments.From, arguments.To, cancellation);
        if (arguments.Search == AuditSearch.Timestamp)
        {
            await WriteListAsync(null, all, json, cancellation).ConfigureAwait(false);
            return;
        }

        json.WriteStartObject();
        for (var index = 0; index < arguments.Values.Length; index++)
        {
            var value = arguments.Values[index].ToString();
            var found = IsByKey ? Of(all, keys[index]) : all.Where(transaction => transaction.Transaction.User == value);
            await WriteListAsync(value, found, json, cancellation).ConfigureAwait(false);
        }

        json.WriteEndObject();
    }

    private async IAsyncEnumerable<TableTransaction> Of(IAsyncEnumerable<TableTransaction> all, KeyName key)
    {
        await foreach (var transaction in all.ConfigureAwait(false))
        {
            var changes = transaction.Changes.Where(change => key.Names(change.Change.Key, keyType)).ToList();
            if (changes.Count > 0) yield return transaction with { Changes = changes };
        }
    }

    /// <param name="name">The user or the key that the list is for. A user without entries is left out.</param>
    private async ValueTask WriteListAsync(string? name, IAsyncEnumerable<TableTransaction> found, Utf8JsonWriter json, CancellationToken cancellation)
    {
        var hasBegun = name is null || IsByKey;
        if (hasBegun) Begin(name, json);
        await foreach (var transaction in found.Take(arguments.Limit).ConfigureAwait(false))
        {
            cancellation.ThrowIfCancellationRequested();
            if (!hasBegun) Begin(name, json);
            hasBegun = true;
            foreach (var group in transaction.Changes.GroupBy(change => OperationOf(change.Change))) Write(json, transaction.Transaction, group.Key, [.. group]);
            await RecordOutput.FlushIfFullAsync(json, cancellation).ConfigureAwait(false);
        }

        if (hasBegun) json.WriteEndArray();
    }

    private static void Begin(string? name, Utf8JsonWriter json)
    {
        if (name is not null) json.WritePropertyName(name);
        json.WriteStartArray();
    }

    /// <summary>In a search by key, the original calls every write an upsert.</summary>
    private string OperationOf(in Change change) => change switch
    {
        { Kind: ChangeKind.Delete } => "delete",
        { Kind: ChangeKind.Message } => "message",
        _ when IsByKey => "upsert",
        { Operation: OriginatingOperation.Insert } => "insert",
        { Operation: OriginatingOperation.Update } => "update",
        { Kind: ChangeKind.Patch, Operation: OriginatingOperation.None } => "update",
        _ => "upsert",
    };

    private void Write(Utf8JsonWriter json, LoggedTransaction transaction, string operation, List<LoggedChange> changes)
    {
        json.WriteStartObject();
        json.WriteString("operation", operation);
        if (transaction.User is { } user)
        {
            json.WriteString("user_name", user);
            json.WriteString("user", user);
        }

        json.WriteNumber("timestamp", transaction.Stamp.Version);
        json.WriteString("node", transaction.Stamp.Origin.Value);
        json.WriteStartArray("hash_values");
        foreach (var change in changes) KeyCodec.WriteJson(change.Change.Key.Span, json);
        json.WriteEndArray();
        json.WriteStartArray("records");
        foreach (var change in changes)
        {
            if (change.Change.Kind == ChangeKind.Delete) json.WriteNullValue();
            else if (change.Change.Kind == ChangeKind.Message) Message.Of(change.Change.Value).WriteJson(json, readable);
            else if (readable is not null) JsonRecordWriter.Write(change.Change.Value, readable, json);
            else JsonRecordWriter.Write(Placement.Hide(change.Change.Value), json);
        }

        json.WriteEndArray();
        json.WriteEndObject();
    }
}
