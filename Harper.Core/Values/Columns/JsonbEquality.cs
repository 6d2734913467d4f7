using System.Globalization;
using System.Text;
using Harper.Core.Storage.Layout;
using Harper.Core.Values;

namespace Harper.Core.Schema;

/// <summary>A jsonb keeps the scale of its numbers, but 1.0 equals 1. This gives equal documents one form.</summary>
internal static class JsonbEquality
{
    /// <summary>The only member of a stored object that stands for the JSON text which it holds.</summary>
    public const string TextMember = "__json__";

    /// <summary>A number with more characters is stored as its text.</summary>
    public const int MaxNumberLength = 290;

    private static readonly byte[] TextMemberBytes = Encoding.UTF8.GetBytes(TextMember);

    /// <summary>Removes the trailing zeros of fractions from a document as jsonb prints it.</summary>
    public static string KeyOfText(string json)
    {
        StringBuilder? key = null;
        var (copied, isInString) = (0, false);
        for (var at = 0; at < json.Length; at++)
        {
            if (json[at] == '\\') at++;
            else if (json[at] == '"') isInString = !isInString;
            else if (json[at] == '.' && !isInString)
            {
                while (at + 1 < json.Length && char.IsAsciiDigit(json[at + 1])) at++;
                if (json[at] != '0') continue;
                key ??= new StringBuilder(json.Length);
                key.Append(json.AsSpan(copied, at - copied).TrimEnd('0').TrimEnd('.'));
                copied = at + 1;
            }
        }
        return key?.Append(json.AsSpan(copied)).ToString() ?? json;
    }

    /// <summary>The same for a stored document, in which only the parts that are kept as text can have such zeros.</summary>
    public static ReadOnlySpan<byte> KeyOfStored(ReadOnlySpan<byte> stored)
    {
        if (stored.IndexOf(TextMemberBytes) < 0) return stored;
        var key = new ByteBuilder(stored.Length);
        var reader = new ValueReader(stored);
        Copy(ref reader, key);
        return key.Written;
    }

    private static void Copy(ref ValueReader reader, ByteBuilder key)
    {
        if (reader.Kind is ValueKind.Record or ValueKind.Map)
        {
            CopyObject(ref reader, key);
        }
        else if (reader.Kind == ValueKind.Array)
        {
            var count = reader.ReadArray();
            new ValueWriter(key).BeginArray(count);
            for (; count > 0; count--) Copy(ref reader, key);
        }
        else
        {
            key.Bytes(reader.ReadRaw());
        }
    }

    private static void CopyObject(ref ValueReader reader, ByteBuilder key)
    {
        var isMap = reader.Kind == ValueKind.Map;
        var shape = isMap ? default : reader.ReadRecord();
        var names = new string[isMap ? reader.ReadMap() : shape.Count];
        var values = new ByteBuilder(32);
        for (var index = 0; index < names.Length; index++)
        {
            names[index] = isMap ? ColumnValues.TextOf(reader.ReadRaw()) ?? "" : Encoding.UTF8.GetString(shape.Next());
            if (names is [TextMember] && reader.Kind == ValueKind.Text)
            {
                WriteText(KeyOfText(Encoding.UTF8.GetString(reader.ReadText())), key);
                return;
            }
            Copy(ref reader, values);
        }
        new ValueWriter(key).BeginRecord(names);
        key.Bytes(values.Written);
    }

    /// <summary>Without its zeros, a number may be one that is stored as a plain number.</summary>
    private static void WriteText(string json, ByteBuilder key)
    {
        var writer = new ValueWriter(key);
        var exact = json.Length <= MaxNumberLength ? DecimalText.Parse(json) : null;
        if (exact is { Scale: 0 } whole)
        {
            TypedValue.Whole(whole.Digits, key);
        }
        else if (exact is not null && double.TryParse(json, CultureInfo.InvariantCulture, out var number)
            && DecimalText.Parse(number.ToString(CultureInfo.InvariantCulture)) == exact)
        {
            writer.Number(number);
        }
        else
        {
            writer.BeginRecord(TextMember);
            writer.Text(json);
        }
    }
}
