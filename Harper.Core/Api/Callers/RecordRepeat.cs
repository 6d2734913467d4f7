using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using Harper.Core.Keys;
using Harper.Core.Operations;
using Harper.Core.Operations.Writes;
using Harper.Core.Rest;
using Harper.Core.Schema;

namespace Harper.Core.Callers;

/// <summary>How a named write of one record over REST may be repeated (ADR 28).</summary>
/// <param name="Key">The key that every attempt gives a new record; null: the request has its own, or the table counts keys up.</param>
internal sealed record RecordRepeat(DoubtfulRepeat Way, string? Key = null)
{
    /// <param name="record">The body as JSON; empty for a delete.</param>
    public static RecordRepeat Of(in RequestId id, string method, TableDefinition table, ReadOnlyMemory<byte> record, RequestConditions conditions)
    {
        using var body = record.IsEmpty ? null : JsonDocument.Parse(record, new JsonDocumentOptions { MaxDepth = OperationFields.MaxDepth });
        if (body is null ? method != "DELETE" : body.RootElement.ValueKind != JsonValueKind.Object) return new(DoubtfulRepeat.Refused);
        var decided = DecidedRepeats.Judge(table);
        var adds = body is not null && body.RootElement.EnumerateObject().Any(attribute => RepeatRules.IsAddition(attribute.Value));
        var isPlain = !adds && conditions is { Match: null or [], NoneMatch: null, UnmodifiedSince: null };
        var way = decided ?? (isPlain ? DoubtfulRepeat.Harmless : DoubtfulRepeat.Refused);
        if (method != "POST") return new(way);

        // A second attempt would take the record of the first for that of another writer.
        if (body!.RootElement.TryGetProperty(table.PrimaryKey, out var key)) return new((key.ToString().Length > 0 ? decided : null) ?? DoubtfulRepeat.Refused);
        var isGuid = table.KeyType is "ID" or "String" && table.Declaration?.Find(table.PrimaryKey) is not { NeedsComputedKey: true };
        return isGuid ? new(way, KeyOf(id)) : new(DoubtfulRepeat.Refused);
    }

    /// <summary>Only a repeat must ask other nodes for a record under the key, which may have changed since its first attempt.</summary>
    public IKeySource? KeysFor(Attempt attempt) => Key is null ? null : attempt == Attempt.Repeat ? new UsedKey(Key) : new FreshKey(Key);

    /// <summary>Whether a refusal says that an earlier attempt has made the record. Nobody else has its key.</summary>
    public bool WasMade(int status) => Key is not null && Way == DoubtfulRepeat.Harmless && status == 409;

    /// <summary>A GUID of version 4, as other generated keys are.</summary>
    private static string KeyOf(in RequestId id)
    {
        var hash = SHA256.HashData(Encoding.UTF8.GetBytes($"{id.Name}/{id.Body}/{id.User}"));
        (hash[6], hash[8]) = ((byte)((hash[6] & 0x0F) | 0x40), (byte)((hash[8] & 0x3F) | 0x80));
        return new Guid(hash.AsSpan(0, 16), bigEndian: true).ToString();
    }

    private class UsedKey(string key) : IKeySource
    {
        public RecordKey Next() => KeyCodec.FromText(key);
    }

    private sealed class FreshKey(string key) : UsedKey(key), IRandomKeys;
}
