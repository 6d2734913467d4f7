using System.Globalization;
using System.Text;
using Harper.Core.Operations;
using Harper.Core.Operations.Writes;
using Harper.Core.Schema;
using Harper.Core.Sql;
using Harper.Core.Storage.Layout;
using Harper.Core.Values;
using Xunit;

namespace Harper.Tests.Core.Values;

/// <summary>The stored forms of column types, and their order.</summary>
public sealed class ColumnTypeSpecs
{
    [Theory]
    [InlineData("smallint", "-32768", "-32768")]
    [InlineData("smallint", "32768", null)]
    [InlineData("smallint", "1.5", null)]
    [InlineData("bigint", "9223372036854775807", "9223372036854775807")]
    [InlineData("bigint", "'-9223372036854775808'", "-9223372036854775808")]
    [InlineData("bigint", "9223372036854775808", null)]
    [InlineData("real", "0.123456789", "0.12345679")]
    [InlineData("real", "1e39", null)]
    [InlineData("numeric", "1.50", "'1.50'")]
    [InlineData("numeric", "'1e1001'", null)]
    [InlineData("numeric", "'.'", null)]
    [InlineData("numeric(5,2)", "-1.005", "-1.01")]
    [InlineData("numeric(30,0)", "12345678901234567890.5", "12345678901234567891")]
    [InlineData("numeric(18,2)[]", "[1, null, '-0.001']", "['1.00',null,'0.00']")]
    [InlineData("varchar(2)", "'éa  '", "'éa'")]
    [InlineData("varchar(2)", "'abc'", null)]
    [InlineData("varchar(2)[]", "'ab'", null)]
    [InlineData("char(3)", "'a '", "'a'")]
    [InlineData("uuid", "'A0EEBC999C0B4EF8BB6D6BB9BD380A11'", "'a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11'")]
    [InlineData("date", "'1969-12-31T23:00:00-05:00'", "'1969-12-31'")]
    [InlineData("date", "'2023-02-29'", null)]
    [InlineData("time", "'24:00'", "'24:00:00'")]
    [InlineData("timestamp(3)", "'2024-01-31 10:00:00.9995'", "'2024-01-31T10:00:01'")]
    [InlineData("timestamptz", "'2024-01-31T10:00:00.1234567+02:00'", "'2024-01-31T08:00:00.123457Z'")]
    [InlineData("timestamptz", "1500", "'1970-01-01T00:00:01.500000Z'")]
    [InlineData("timestamptz", "'-infinity'", "'-infinity'")]
    [InlineData("timestamptz(0)", "'9999-12-31T23:59:59.9Z'", null)]
    [InlineData("interval", "'P14M1WT90M'", "'P1Y2M7DT1H30M'")]
    [InlineData("interval", "'PT'", null)]
    [InlineData("inet", "'10.0.0.1/32'", "'10.0.0.1'")]
    [InlineData("inet", "'010.0.0.1'", null)]
    [InlineData("json", "[1, 2]", "'[1,2]'")]
    [InlineData("json", "'[1,'", null)]
    [InlineData("enum['mood','sad']", "'sad'", "'sad'")]
    [InlineData("enum['mood','sad']", "'mood'", null)]
    public void A_value_should_be_stored_in_one_plain_form_or_be_refused(string type, string sent, string? stored)
    {
        var json = new System.Text.Json.Utf8JsonReader(Encoding.UTF8.GetBytes(sent.Replace('\'', '"')));
        var (values, problems) = (new RecordBuffer(64), new List<string>());
        json.Read();
        AttributeCheck.Write(new AttributeDefinition(1, "a").As(TypeOf(type)), null, ref json, values, problems);
        Assert.Equal(stored, problems.Count > 0 ? null : Encoding.UTF8.GetString(SqlCodec.ToJson(SqlCodec.Decode(values.Written)).Span).Replace('"', '\''));
        Assert.False(json.Read());
    }

    [Theory]
    [InlineData("numeric", "-1e3 -10 -9.5 -1.25 -1.2 -0.001 0 1e-20 0.1 1.2 1.25 9.5 10 1e30")]
    [InlineData("interval", "P-1M PT-1S PT0S PT23H P1D PT25H P29D P1M P1Y")]
    [InlineData("inet", "9.0.0.1 10.0.0.0/8 10.1.0.0/8 10.0.0.0/16 10.0.0.1 ::1")]
    [InlineData("enum['size','small','large','huge']", "small large huge")]
    public void Ranks_should_have_the_order_of_their_values(string type, string ascending)
    {
        var ranks = ascending.Split(' ').Select(TypeOf(type).RankOf).ToList();
        Assert.All(ranks.Zip(ranks.Skip(1)), pair => Assert.True(pair.First is not null && string.CompareOrdinal(pair.First, pair.Second) < 0, $"{pair}"));
    }

    [Fact]
    public void Stored_times_should_come_back_and_have_their_order_as_texts()
    {
        var dice = new Random(1);
        for (var turn = 0; turn < 500; turn++)
        {
            var time = TimeText.Rounded(dice.NextInt64(TimeText.Least, TimeText.Most - TimeText.Day), dice.Next(7), TypeFamily.Timestamp);
            var later = time + (long)Math.Pow(10, dice.Next(10));
            foreach (var family in (TypeFamily[])[TypeFamily.Date, TypeFamily.Timestamp, TypeFamily.TimestampTz])
            {
                Assert.Equal(time, TimeText.Parse(TimeText.Of(time, family), family));
                Assert.True(string.CompareOrdinal(TimeText.Of(time, family), TimeText.Of(later, family)) < 0, time.ToString(CultureInfo.InvariantCulture));
            }
        }
    }

    [Theory]
    [InlineData("numeric", "1.5", "1.50", "1.51")]
    [InlineData("interval", "P1D", "PT24H", "PT23H")]
    public void Equal_values_should_have_one_key(string type, string one, string same, string other)
    {
        Assert.Equal(KeyOf(one), KeyOf(same));
        Assert.NotEqual(KeyOf(one), KeyOf(other));

        byte[] KeyOf(string text) => TypeOf(type).KeyOf(EncodedValue.Of(text)).ToArray();
    }

    [Fact]
    public void A_column_type_should_be_stored_and_announced_beside_a_plain_type_that_originals_know()
    {
        var price = new AttributeDefinition(2, "price").As(TypeOf("numeric(18,2)"));
        var table = new TableDefinition
        {
            Id = 1,
            Name = new("t"),
            PrimaryKey = "id",
            Incarnation = Guid.Empty,
            Attributes = [new AttributeDefinition(1, "id", IsPrimaryKey: true), price],
        };
        var stored = new ByteBuilder();
        TableCodec.Write(stored, new StoredTable(table, Declared: true, 2, [], null));
        var read = TableCodec.Read(1, stored.Written).Definition;
        Assert.Equal((price, null), (read.Find("price"), read.NestedTypes));
        Assert.Equal("String", Harper.Core.Sessions.SchemaAnnouncement.ForOriginals(table)[1].Type);

        var retyped = price with { Type = AttributeTypes.Array, Column = null };
        Assert.Equal(retyped, NestedColumnTypes.Apart([retyped], NestedColumnTypes.WithNestedTypes(table)).Attributes[0]);
    }

    private static ColumnType TypeOf(string spelling) => ColumnType.Parse(spelling.Replace('\'', '"'))!;
}
