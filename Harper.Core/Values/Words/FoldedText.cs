using System.Globalization;
using System.Text;
using Harper.Core.Json;
using Harper.Core.Storage.Layout;
using Harper.Core.Values;

namespace Harper.Core.Words;

/// <summary>
/// Texts as their words, without case and accents, each between two spaces: "Ann's Café!" becomes " ann s anns cafe ". A run of letters of a script without
/// spaces stands as one word. Indexes store these words, so a change of these rules needs a new index recipe (ADR 34).
/// </summary>
internal sealed class FoldedText
{
    private const byte Space = (byte)' ', Apostrophe = (byte)'\'';

    private readonly ByteBuilder _bytes = new ByteBuilder(256).Byte(Space);

    /// <summary>The kind of the word that is being written. Between words it is that of a separator.</summary>
    private LetterKind _kind;

    private int _start;
    private bool _hasApostrophe;

    /// <summary>A word with an apostrophe stands only as a whole. So a search for "don't" finds "dont", and not every "t".</summary>
    public bool IsSought { get; init; }

    public ReadOnlySpan<byte> Written => _bytes.Written;

    /// <summary>Whether a word of <see cref="Written"/> is a run of a script without spaces.</summary>
    public static bool IsUnspaced(ReadOnlySpan<byte> word)
    {
        Rune.DecodeFromUtf8(word, out var first, out _);
        return !first.IsAscii && Letters.KindOf(first.Value) == LetterKind.Unspaced;
    }

    public FoldedText Clear()
    {
        _bytes.Clear().Byte(Space);
        (_kind, _hasApostrophe) = (LetterKind.Separator, false);
        return this;
    }

    public FoldedText AddAttributes(in EncodedRecord record, ReadOnlySpan<string> names)
    {
        foreach (var name in names)
            if (RecordReader.TryFind(record, name, out var value)) AddValue(value);
        return this;
    }

    /// <summary>Adds a text, or the texts of a list. A number counts by its digits, because a column of texts may hold numbers from an earlier load.</summary>
    public FoldedText AddValue(ReadOnlySpan<byte> encoded)
    {
        var reader = new ValueReader(encoded);
        for (var left = reader.Kind == ValueKind.Array ? reader.ReadArray() : 1; left > 0; left--)
        {
            if (reader.Kind == ValueKind.Text) AddText(reader.ReadText());
            else if (reader.Kind == ValueKind.Number) AddNumber(reader.ReadNumber());
            else if (reader.Kind == ValueKind.BigInteger) AddText(Encoding.ASCII.GetBytes(reader.ReadBigInteger().ToString(CultureInfo.InvariantCulture)));
            else reader.Skip();
        }

        return this;
    }

    public FoldedText AddText(ReadOnlySpan<byte> text)
    {
        while (!text.IsEmpty)
        {
            // Malformed bytes give the replacement character, which is a separator.
            Rune.DecodeFromUtf8(text, out var sign, out var length);
            text = text[length..];
            var form = sign.IsAscii ? null : Letters.Folded(sign.Value);
            if (form is null) Add(sign);
            foreach (var point in form.AsSpan()) Add(new Rune(point));
        }

        EndWord();
        return this;
    }

    private static LetterKind KindOf(Rune sign) => !sign.IsAscii ? Letters.KindOf(sign.Value)
        : char.IsAsciiLetterOrDigit((char)sign.Value) ? LetterKind.Spaced
        : sign.Value is Apostrophe or '`' ? LetterKind.Apostrophe : LetterKind.Separator;

    private void AddNumber(double number)
    {
        var digits = new byte[JsonNumber.MaxChars];
        if (double.IsFinite(number)) AddText(digits.AsSpan(0, JsonNumber.Write(digits, number)));
    }

    private void Add(Rune sign)
    {
        switch (KindOf(sign))
        {
            case LetterKind.Ignored:
                return;
            case LetterKind.Apostrophe when _kind == LetterKind.Spaced:
                _bytes.Byte(Apostrophe);
                _hasApostrophe = true;
                return;
            case LetterKind.Apostrophe or LetterKind.Separator:
                EndWord();
                return;
            case var kind when kind != _kind:
                EndWord();
                (_kind, _start) = (kind, _bytes.Length);
                break;
        }

        if (sign.IsAscii) _bytes.Byte((byte)(sign.Value is >= 'A' and <= 'Z' ? sign.Value + ('a' - 'A') : sign.Value));
        else _bytes.Advance(sign.EncodeToUtf8(_bytes.GetSpan(4)));
    }

    private void EndWord()
    {
        if (_kind == LetterKind.Separator) return;
        if (_hasApostrophe) RemoveApostrophes();
        _bytes.Byte(Space);
        (_kind, _hasApostrophe) = (LetterKind.Separator, false);
    }

    /// <summary>"l'ete" becomes "l ete lete", so that it is found by its parts and as a whole.</summary>
    private void RemoveApostrophes()
    {
        ReadOnlySpan<byte> word = _bytes.Written[_start..].ToArray();
        _bytes.Truncate(_start);
        foreach (var part in word.Split(Apostrophe))
            if (!IsSought && !word[part].IsEmpty) _bytes.Bytes(word[part]).Byte(Space);
        foreach (var part in word.Split(Apostrophe)) _bytes.Bytes(word[part]);
    }
}
