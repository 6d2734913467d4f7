using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Harper.Core.Identity;
using Harper.Core.Operations;
using Harper.Core.Records;
using static Harper.Core.Json.JsonMembers;

namespace Harper.Core.Permissions;

/// <summary>The form in which a <see cref="SharedAccount"/> is stored and sent. A password is in it only as its salted hash.</summary>
internal static class SharedAccountJson
{
    public static JsonObject Write(SharedAccount account)
    {
        var fields = new JsonObject();
        foreach (var (name, field) in account.Fields)
            fields[name] = new JsonObject { ["at"] = Write(field.At), ["value"] = JsonNode.Parse(field.Value.GetRawText()) };
        return new JsonObject
        {
            ["kind"] = account.Kind == AccountKind.User ? "user" : "role",
            ["name"] = account.Name,
            ["added"] = Write(account.Added),
            ["dropped"] = Write(account.Dropped),
            ["fields"] = fields,
        };
    }

    /// <exception cref="OperationError">400: it is no account, or one that lacks a field.</exception>
    public static SharedAccount Read(JsonElement json)
    {
        if (Find(Whole(json), "fields") is not { ValueKind: JsonValueKind.Object } fields || Text(json, "name") is not { Length: > 0 } name) throw Malformed();
        var kind = Text(json, "kind") switch { "user" => AccountKind.User, "role" => AccountKind.Role, _ => throw Malformed() };
        var account = SharedAccount.Nothing(kind, name) with { Added = StampIn(json, "added"), Dropped = StampIn(json, "dropped") };
        foreach (var field in fields.EnumerateObject())
        {
            if (!SharedAccount.FieldsOf(kind).Contains(field.Name) || Find(Whole(field.Value), "value") is not { } value || !Fits(field.Name, value))
                throw Malformed();
            account = account with { Fields = account.Fields.SetItem(field.Name, new SharedField(StampIn(field.Value, "at"), value.Clone())) };
        }

        var isWhole = account.Fields.Count(field => field.Value.At >= account.Added) == SharedAccount.FieldsOf(kind).Length;
        return account.IsAlive && !isWhole ? throw Malformed() : account;
    }

    /// <summary>Equal for accounts that are made of the same changes. It tells nothing of their values.</summary>
    public static string DigestOf(SharedAccount account) =>
        Hash(account.Subject + string.Join(',', account.Fields.Keys) + new JsonArray([.. account.Stamps.Select(Write)]).ToJsonString());

    public static string KeyOf(SharedAccount account) => Hash(account.Subject);

    private static string Hash(string text) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)).AsSpan(0, 16));

    private static bool Fits(string field, JsonElement value) => field switch
    {
        SharedAccount.Active => value.ValueKind is JsonValueKind.True or JsonValueKind.False,
        SharedAccount.Permission => value.ValueKind == JsonValueKind.Object,
        _ => value.ValueKind == JsonValueKind.String,
    };

    private static JsonObject? Write(Stamp stamp) => stamp == default ? null : new JsonObject { ["time"] = stamp.Version, ["node"] = stamp.Origin.Value };

    private static Stamp StampIn(JsonElement holder, string name) => Find(holder, name) is not { ValueKind: not JsonValueKind.Null } stamp ? default
        : Number(Whole(stamp), "time") is > 0 and var time && Text(stamp, "node") is { Length: > 0 } node ? new Stamp(time, new NodeName(node))
        : throw Malformed();

    private static JsonElement Whole(JsonElement json) => json.ValueKind == JsonValueKind.Object ? json : throw Malformed();

    private static OperationError Malformed() => OperationError.Bad("A user or a role that another node sent cannot be read. Nothing of it was taken");
}
