using System.Text;
using Harper.Core.BulkLoad;
using Harper.Core.Operations;

namespace Harper.Actors.Operations.BulkLoad;

/// <summary>The text to load. It is read several times from its beginning.</summary>
/// <param name="OpenText">Opens the text at its beginning.</param>
/// <param name="File">The file that the text comes from; null: the text came with the call.</param>
internal sealed record LoadInput(Func<TextReader> OpenText, LoadedFile? File)
{
    /// <summary>What the caller should know about the way the text was made from a workbook.</summary>
    public IReadOnlyList<string> Notes { get; init; } = [];

    public static LoadInput Of(LoadedFile file) => new(file.OpenText, file);

    public OperationError Undecodable(DecoderFallbackException wrong) => OperationError.Bad(
        $"The file is not {File!.Encoding.WebName}: it has the bytes {Convert.ToHexString(wrong.BytesUnknown ?? [])}. "
        + "Say with 'encoding' what it is, or save it as 'CSV UTF-8'");

    /// <summary>The first characters, and whether they are the whole text.</summary>
    public (string Text, bool IsWhole) Sample()
    {
        using var text = OpenText();
        var sample = new char[CsvLayoutSearch.SampleChars];
        var length = text.ReadBlock(sample);
        return (new string(sample, 0, length), length < sample.Length);
    }
}
