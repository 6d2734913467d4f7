using Harper.Core.Keys;
using Harper.Core.Records;
using Harper.Core.Storage.Layout;
using Harper.Core.Values;

namespace Harper.Core.Reading;

/// <summary>Shows rows to several surveys of one table, with one walk over the values of each. Only one thread may use it.</summary>
internal sealed class RowSurveyor(AttributeSurvey[] surveys)
{
    private const int MaxShapes = 256;

    private readonly Dictionary<Shape, Placed[]> _layouts = [];
    private readonly ByteBuilder _scratch = new(64);
    private Shape? _lastShape;
    private Placed[] _last = [];

    public AttributeSurvey[] Surveys => surveys;

    /// <returns>Whether the row has told a survey anything new.</returns>
    public bool Note(ReadOnlySpan<byte> key, Row? row)
    {
        if (row is not { IsListed: true }) return false;
        EncodedRecord record;
        try
        {
            record = Counter.Visible(row);
        }
        catch (ValueFormatException)
        {
            // No value of it can be read.
            record = new EncodedRecord(row.Value.Shape, default);
        }

        return Note(key, record.Shape, record.Values.Span, row.ExpiresAt is not null);
    }

    /// <inheritdoc cref="Note(ReadOnlySpan{byte}, Row?)"/>
    public bool Note(ReadOnlySpan<byte> key, Shape shape, ReadOnlySpan<byte> values, bool expires)
    {
        if (!ReferenceEquals(shape, _lastShape)) (_last, _lastShape) = (LayoutOf(shape), shape);
        var (layout, common, done, isNew) = (_last, expires ? ValueKinds.Expiring : ValueKinds.None, 0, false);
        try
        {
            ReadOnlySpan<byte> value = default;
            for (var place = -1; done < layout.Length; done++)
            {
                var (wanted, isKey, survey) = layout[done];
                for (; place < wanted; place++)
                {
                    value = values[..ValueLength.Of(values)];
                    values = values[value.Length..];
                }

                // The replicas survey a value that lies on them.
                var kinds = Residency.PartialRow.IsElsewhere(value) ? common : common | AttributeSurvey.KindOf(value);
                isNew |= survey.Note(key, isKey && !Spells(value, key) ? kinds | ValueKinds.Unsure : kinds);
            }
        }
        catch (ValueFormatException)
        {
            for (; done < layout.Length; done++) isNew |= layout[done].Survey.Note(key, common | ValueKinds.Others | ValueKinds.Unsure);
        }

        return isNew;
    }

    private bool Spells(ReadOnlySpan<byte> value, ReadOnlySpan<byte> key)
    {
        if (value.IsEmpty) return false;
        var head = value[0] is >= Token.FixText and < Token.Null ? 1 : value[0] == Token.Text8 ? 2 : 0;
        if (head > 0 && KeyCodec.IsPlainText(key)) return value[head..].SequenceEqual(key);
        if (value[0] is not (< Token.FirstInlineRecord or Token.UInt8 or Token.UInt16 or Token.UInt32))
            return KeyCodec.FromValue(value, _scratch.Clear()) && _scratch.Written.SequenceEqual(key);
        Span<byte> ordered = stackalloc byte[OrderedNumber.FullBytes + 1];
        return ordered[..OrderedNumber.Write(ordered, new ValueReader(value).ReadNumber(), inArray: false)].SequenceEqual(key);
    }

    private Placed[] LayoutOf(Shape shape)
    {
        if (_layouts.TryGetValue(shape, out var known)) return known;
        if (_layouts.Count == MaxShapes) _layouts.Clear();
        var layout = Array.ConvertAll(surveys, survey => new Placed(shape.IndexOf(survey.Attribute.Name), survey.Attribute.IsPrimaryKey, survey));
        Array.Sort(layout, static (one, other) => one.Place - other.Place);
        return _layouts[shape] = layout;
    }

    /// <param name="Place">That of the attribute in a shape; -1: the shape lacks it.</param>
    private sealed record Placed(int Place, bool IsKey, AttributeSurvey Survey);
}
