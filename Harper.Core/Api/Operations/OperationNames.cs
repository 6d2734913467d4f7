using System.Text.Json;

namespace Harper.Core.Operations;

/// <summary>
/// Finds the tables that an operation in JSON names, wherever they stand, while its bytes pass in pieces. A reader of JSON would have to hold each text whole,
/// and one text may be the whole of a load.
/// </summary>
internal sealed class OperationNames
{
    private const int MostNames = 10_000, StepDepth = 3;

    private readonly HashSet<string> _tables = [];
    private readonly byte[] _text = new byte[2048];
    private string? _operation, _database, _member, _stepMember;
    private int _depth, _length;
    private bool _isInText, _isEscaped, _isValue, _isUnclear;

    private bool IsAtNames => _depth == 1 || (_depth == StepDepth && _member == "operations");

    /// <summary>Whether all records that the operation may hold are for such tables. False also for SQL, and for a body that is no JSON.</summary>
    /// <param name="fits">Takes the names of a database and a table.</param>
    public bool HoldsOnly(Func<string, string, bool> fits) => !_isUnclear
        && (_operation is "deploy_component" or "deploy_custom_function_project" or "set_component_file"
            || (_operation is not "sql" && _tables.Count > 0 && _tables.All(table => fits(_database ?? Identity.DatabaseName.Data.Value, table))));

    public void Read(ReadOnlySpan<byte> bytes)
    {
        for (var at = 0; at < bytes.Length && !_isUnclear; at++)
        {
            if (_isInText) InText(bytes[at]);
            else BetweenTexts((char)bytes[at]);
        }
    }

    private void BetweenTexts(char next)
    {
        // The last three are a byte order mark.
        if (_depth == 0 && next is not ('{' or <= ' ' or '\xEF' or '\xBB' or '\xBF')) _isUnclear = true;
        else if (next is '"') (_isInText, _text[0], _length) = (true, (byte)next, 1);
        else if (next is '{' or '[') (_depth, _isValue) = (_depth + 1, false);
        else if (next is '}' or ']') _depth--;
        else if (next is ':' or ',') _isValue = next == ':';
    }

    private void InText(byte next)
    {
        if (_length < _text.Length) _text[_length++] = next;
        (_isInText, _isEscaped) = (_isEscaped || next != '"', !_isEscaped && next == '\\');
        if (_isInText || !IsAtNames) return;
        if (_isValue) Take(_depth == 1 ? _member : _stepMember);
        else if (_depth == 1) _member = Text();
        else _stepMember = Text();
    }

    private void Take(string? member)
    {
        if (member is "operation" && _depth == 1) _operation = Text();
        else if (member is "table") _isUnclear = _tables.Add(Text()) && _tables.Count > MostNames;
        else if (member is "database" or "schema") _isUnclear = (_database ??= Text()) != Text();
    }

    /// <summary>Empty: the text is too long for a name, or malformed.</summary>
    private string Text()
    {
        try
        {
            var reader = new Utf8JsonReader(_text.AsSpan(0, _length), isFinalBlock: false, default);
            return reader.Read() ? reader.GetString()! : "";
        }
        catch (Exception malformed) when (malformed is JsonException or InvalidOperationException)
        {
            return "";
        }
    }
}
