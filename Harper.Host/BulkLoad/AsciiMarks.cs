using Harper.Core.BulkLoad;

namespace Harper.Host.BulkLoad;

/// <summary>
/// CsvHelper accepts only ASCII separators and quotes. Any other one changes places with a control character while the text is parsed, so that a second
/// swap restores both.
/// </summary>
internal sealed class AsciiMarks(CsvLayout layout)
{
    private const char ForSeparator = '\u001F', ForQuote = '\u001E';

    private readonly char _separator = char.IsAscii(layout.Separator) ? ForSeparator : layout.Separator;
    private readonly char _quote = char.IsAscii(layout.Quote) ? ForQuote : layout.Quote;

    private bool SwapsNothing => _separator == ForSeparator && _quote == ForQuote;

    public char Swap(char character) => character switch
    {
        ForSeparator => _separator,
        ForQuote => _quote,
        _ when character == _separator => ForSeparator,
        _ when character == _quote => ForQuote,
        _ => character,
    };

    public void Swap(Span<char> text)
    {
        if (SwapsNothing) return;
        for (var i = 0; i < text.Length; i++) text[i] = Swap(text[i]);
    }

    public string Swap(string text) => SwapsNothing ? text : string.Concat(text.Select(Swap));
}
