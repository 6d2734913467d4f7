using System.Buffers;
using System.Text;
using System.Text.Json;
using Harper.Core.Keys;
using Harper.Core.Messages;
using Harper.Core.Operations.Writes;
using Harper.Core.TransactionLog;
using Harper.Core.Transactions;
using Harper.Tests.Support;

namespace Harper.Tests.Messages;

/// <summary>Short words for messages in a <see cref="TestDatabase"/>.</summary>
internal static class MessageScenes
{
    public static LocalWrite Publish(this TestDatabase database, string key, string json, string properties = "") =>
        MessageEncoder.Of(database.Table).Encode(KeyCodec.FromText(key), Encoding.UTF8.GetBytes(json), Encoding.UTF8.GetBytes(properties));

    public static Change Says(string key, int number) => Records.Put(key, ("n", number)) with { Kind = ChangeKind.Message };

    /// <summary>The payloads that subscribers of the node get, in order.</summary>
    public static List<string> Heard(this TestDatabase database) => Heard(database.Log().SelectMany(entry => entry.Changes));

    public static List<string> Heard(IEnumerable<LoggedChange> changes) =>
        [.. changes.Where(logged => logged.IsMessage).Select(logged => Message.Of(logged.Change.Value)).Where(message => !message.IsNote).Select(Json)];

    /// <summary>The numbers of the messages that <see cref="Says"/> made.</summary>
    public static List<int> Numbers(IEnumerable<string> heard) => [.. heard.Select(json => JsonElement.Parse(json).GetProperty("n").GetInt32())];

    public static string Json(Message message)
    {
        var text = new ArrayBufferWriter<byte>();
        using (var json = new Utf8JsonWriter(text)) message.WriteJson(json);
        return Encoding.UTF8.GetString(text.WrittenSpan);
    }
}
