namespace Harper.Core.BulkLoad;

/// <summary>The port to the CSV libraries. They read RFC 4180 and its common variants, remove a byte order mark and skip empty lines.</summary>
public interface ICsvReader
{
    /// <summary>The rows of a CSV text, the header first. Read once, from front to back.</summary>
    /// <exception cref="Operations.OperationError">The text is not CSV: a quote that never ends.</exception>
    IEnumerable<string[]> Read(TextReader text);

    /// <summary>The rows of a text whose layout is known, each with its line.</summary>
    IEnumerable<CsvRow> Read(TextReader text, CsvLayout layout) => Read(text).Select(cells => new CsvRow(cells));

    /// <summary>The usual separator that all lines have in common; null: there is none.</summary>
    char? ProposeSeparator(string sample) => null;

    /// <summary>Guesses the encoding of a text that is not UTF-8 by its letters; null: no guess is possible.</summary>
    EncodingGuess? GuessEncoding(byte[] sample) => null;
}

/// <param name="IsSure">Whether the text makes sense in no other encoding.</param>
public readonly record struct EncodingGuess(string Name, bool IsSure);
