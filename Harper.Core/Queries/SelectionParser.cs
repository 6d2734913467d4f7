using System.Collections.Immutable;

namespace Harper.Core.Queries;

/// <summary>
/// Reads the argument of <c>select(…)</c>: names with commas between them, and <c>name{inner}</c> for a part of a related record or nested object. One name
/// alone selects its value. Several names, or one with a comma after it, select an object. Names in brackets select a list.
/// </summary>
internal ref struct SelectionParser
{
    private const int MaxDepth = 16;

    private readonly ReadOnlySpan<char> _text;
    private readonly int _offset;
    private int _at;

    private SelectionParser(ReadOnlySpan<char> text, int offset)
    {
        _text = text;
        _offset = offset;
    }

    /// <param name="offset">Where the text stands in the query, for messages.</param>
    public static Selection Parse(ReadOnlySpan<char> text, int offset)
    {
        // Clients escape braces and brackets, but they have their meaning here all the same.
        var plain = text.Contains('%')
            ? text.ToString().Replace("%7B", "{", StringComparison.OrdinalIgnoreCase).Replace("%7D", "}", StringComparison.OrdinalIgnoreCase)
                .Replace("%5B", "[", StringComparison.OrdinalIgnoreCase).Replace("%5D", "]", StringComparison.OrdinalIgnoreCase).AsSpan()
            : text;
        var isList = plain is ['[', .., ']'] or ['{', .., '}'];
        var parser = new SelectionParser(isList ? plain[1..^1] : plain, offset + (isList ? 1 : 0));
        var (attributes, comma) = parser.Names('\0', 0);
        var form = isList ? SelectionForm.List : attributes.Length == 1 && !comma && attributes[0].Name != "*" ? SelectionForm.Value : SelectionForm.Object;
        return new Selection(attributes, form);
    }

    /// <returns>The names, and whether a comma follows the last one.</returns>
    private (ImmutableArray<SelectedAttribute> Attributes, bool Comma) Names(char end, int depth)
    {
        if (depth > MaxDepth) throw UrlQueryParser.Wrong($"a selection is nested deeper than {MaxDepth} levels", _offset + _at);
        var attributes = ImmutableArray.CreateBuilder<SelectedAttribute>();
        var comma = false;
        while (true)
        {
            var start = _at;
            while (_at < _text.Length && _text[_at] is not (',' or '{' or '}' or '[' or ']' or '(' or ')')) _at++;
            var name = QueryText.Decode(_text[start.._at].Trim().Trim('+'));
            Selection? inner = null;
            if (_at < _text.Length && _text[_at] is '{' or '[')
            {
                if (name.Length == 0) throw UrlQueryParser.Wrong("property sets must have a defined parent property name", _offset + _at + 1);
                var isList = _text[_at++] == '[';
                inner = new Selection(Names(isList ? ']' : '}', depth + 1).Attributes, isList ? SelectionForm.List : SelectionForm.Object);
            }
            if (name.Length > 0)
            {
                attributes.Add(new SelectedAttribute(name, inner));
                comma = false;
            }
            var next = _at < _text.Length ? _text[_at] : '\0';
            if (next == end)
            {
                _at++;
                return (attributes.ToImmutable(), comma);
            }
            if (next != ',') throw UrlQueryParser.Wrong(next == '\0' ? $"'{end}' is missing" : $"unexpected '{next}'", _offset + _at + 1);
            comma = true;
            _at++;
        }
    }
}
