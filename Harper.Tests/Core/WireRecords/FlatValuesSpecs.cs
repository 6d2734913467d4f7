using Harper.Core.Values;
using Harper.Core.Wire.Records;
using Xunit;

namespace Harper.Tests.Core.WireRecords;

/// <summary>Proves that a value is stored as it came only if transcoding would give the same bytes, on which the digests of nodes rely.</summary>
public sealed class FlatValuesSpecs
{
    [Fact]
    public void A_flat_value_should_be_what_transcoding_makes_of_it()
    {
        var (random, tokens) = (new Random(9), new HashSet<byte>());
        for (var turn = 0; turn < 400_000; turn++)
        {
            var value = random.GetItems<byte>(turn % 3 == 0 ? [0, 0x41, 0x7F, 0xC3, 0xEF, 0xF0, 0xFF] : [0, 1, 31, 32, 0x42], random.Next(1, 36));
            value[0] = (byte)turn;
            if (!FlatValues.AreAll(value, 1)) continue;
            var stored = new RecordBuffer(64);
            var reader = new ValueReader(value);
            new WireValue(RecordStructures.None, stored, value.Length).Attribute(ref reader);
            Assert.Equal(value, stored.Written.ToArray());
            tokens.Add(value[0]);
        }

        Assert.Superset(new HashSet<byte> { 0, Token.FixText + 31, Token.Text8, Token.UInt8, Token.UInt16, Token.UInt32, Token.Float64 }, tokens);
    }
}
