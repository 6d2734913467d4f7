using System.Buffers.Binary;
using System.Text.Json;
using Harper.Core.Residency;
using Harper.Core.Sql.Indexes;

namespace Harper.Core.Sql.Postgres;

/// <summary>
/// The keys of a jsonb in a GIN index: a hash of each scalar with the member names that lead to it. Positions in arrays
/// do not count, since containment ignores them.
/// </summary>
/// <param name="indexesNames">The top-level names have keys too, which the existence operators need.</param>
internal sealed class JsonbKeyExtractor(bool indexesNames) : IKeyExtractor
{
    private const ulong ScalarSeed = 1, NameSeed = 2;

    public IEnumerable<byte[]> KeysOf(object value)
    {
        var document = PgJson.Parse(PgValue.Text(value));
        var keys = ScalarKeys(document);
        if (indexesNames) keys.AddRange(NamesOf(document).Select(NameKey));
        return keys;
    }

    public bool Supports(string operation) => operation == "@>" || (indexesNames && operation is "?" or "?|" or "?&" or "jsonb_exists");

    public IEnumerable<SoughtKey[]> RequiredKeys(string operation, object operand)
    {
        if (operation == "@>")
        {
            var scalars = ScalarKeys(PgJson.Parse(PgValue.Text(operand)));
            return (scalars.Count > 0 ? scalars : KeysOf(operand)).Select(key => new SoughtKey[] { key });
        }

        var names = (operand is string ? [operand] : PgMatrix.ElementsOf(operand)).OfType<string>().Select(NameKey);
        return operation == "?|" ? [[.. names]] : names.Select(key => new SoughtKey[] { key });
    }

    private static IEnumerable<string> NamesOf(JsonElement document) => document.ValueKind switch
    {
        JsonValueKind.Object => document.EnumerateObject().Select(member => member.Name),
        JsonValueKind.Array => document.EnumerateArray().Where(item => item.ValueKind == JsonValueKind.String).Select(item => item.GetString()!),
        JsonValueKind.String => [document.GetString()!],
        _ => [],
    };

    private static List<byte[]> ScalarKeys(JsonElement document)
    {
        List<byte[]> keys = [];
        Add(document, ScalarSeed);
        return keys;

        void Add(JsonElement value, ulong path)
        {
            switch (value.ValueKind)
            {
                case JsonValueKind.Object:
                    foreach (var member in value.EnumerateObject()) Add(member.Value, Combine(path, member.Name));
                    break;
                case JsonValueKind.Array:
                    foreach (var item in value.EnumerateArray()) Add(item, path);
                    break;
                default:
                    keys.Add(BytesOf(Combine(path, TextOf(value))));
                    break;
            }
        }
    }

    /// <summary>The same for equal scalars, such as 1 and 1.0.</summary>
    private static string TextOf(JsonElement scalar) => scalar.ValueKind switch
    {
        JsonValueKind.String => '"' + scalar.GetString(),
        JsonValueKind.Number when scalar.TryGetInt64(out var whole) && whole != 0 => scalar.GetRawText(),
        JsonValueKind.Number => PgNumeric.Parse(scalar.GetRawText()).Trimmed().ToString(),
        _ => scalar.GetRawText(),
    };

    private static byte[] NameKey(string name) => BytesOf(Combine(NameSeed, name));

    private static ulong Combine(ulong path, string text) => StableHash.Mix(path) ^ StableHash.Of(text);

    private static byte[] BytesOf(ulong hash)
    {
        var key = new byte[sizeof(ulong)];
        BinaryPrimitives.WriteUInt64BigEndian(key, hash);
        return key;
    }
}
