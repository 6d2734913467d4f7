using Harper.Core.Keys;
using Harper.Core.Reading;
using Harper.Core.Storage.Layout;
using Harper.Core.Values;

namespace Harper.Core.Search;

/// <summary>Makes records from entries of an index, for a reader that needs no more than the indexed value and the key.</summary>
/// <param name="value">Null: the indexed value is not needed.</param>
/// <param name="key">Null: the key is not needed as an attribute.</param>
internal sealed class IndexCover(AttributeSurvey? value, AttributeSurvey? key)
{
    private readonly Shape _shape = new([.. new[] { value, key }.OfType<AttributeSurvey>().Select(survey => survey.Attribute.Name)]);

    // A survey goes on learning from later commits, which this snapshot does not have.
    private readonly bool _valuesAreDates = value?.Has(ValueKinds.Numbers) == false, _keysAreDates = key?.Has(ValueKinds.Numbers) == false;
    private readonly ByteBuilder _indexed = new(64), _bytes = new(128);

    /// <summary>Asked after the cover is made, so that it also holds for what the cover has taken from the surveys.</summary>
    public bool IsSure => value?.IsReadable != false && key is null or { IsReadable: true };

    /// <summary>The record is valid until the next one is made.</summary>
    public VisibleRecord Of(ReadOnlySpan<byte> entry)
    {
        var own = IndexKeys.Split(entry, _indexed);
        _bytes.Clear().Bytes(own);
        if (value is not null) Write(_indexed.Written, _valuesAreDates);
        if (key is not null) Write(own, _keysAreDates);
        return new VisibleRecord(new RecordKey(_bytes.WrittenMemory[..own.Length]), new EncodedRecord(_shape, _bytes.WrittenMemory[own.Length..]), 0, null);
    }

    private void Write(ReadOnlySpan<byte> ordered, bool isDate)
    {
        var writer = new ValueWriter(_bytes);
        if (ordered[0] >= OrderedText.Prefix) writer.Text(ordered[0] == OrderedText.Prefix ? ordered[1..] : ordered);
        else if (ordered[0] <= 0x07) writer.Boolean(ordered[0] == 0x07);
        else if (isDate) writer.Date(OrderedNumber.Read(ordered));
        else writer.Number(OrderedNumber.Read(ordered));
    }
}
