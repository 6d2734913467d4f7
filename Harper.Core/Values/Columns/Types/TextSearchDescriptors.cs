using System.Globalization;
using System.Text;
using Harper.Core.Operations;
using Harper.Core.Sql.Postgres;
using Harper.Core.TextSearch;

namespace Harper.Core.Schema;

/// <summary>A tsvector or a tsquery, which is stored as the text that PostgreSQL prints.</summary>
internal abstract class TextSearchDescriptor(TypeFamily family, TypeEntry entry) : TypeDescriptor(family, entry)
{
    public override bool FitsIndex => false;

    public override bool HasCostlyRank => true;

    public override string Wanted(ColumnType type) => $"a string in the format of {Entry.Name}";

    public override string? Normalize(ColumnType type, string text) => UnlessInvalid(() => Input(type, text));

    public abstract override string Input(ColumnType type, string text);

    protected static string? UnlessInvalid(Func<string> parse)
    {
        try
        {
            return parse();
        }
        catch (OperationError)
        {
            return null;
        }
    }
}

internal sealed class TsVectorDescriptor() : TextSearchDescriptor(TypeFamily.TsVector, new(3614, 3643, "tsvector", null, -1, 'U', PgForm.Ranked))
{
    public override string Input(ColumnType type, string text) => TsVector.Parse(text).ToString();

    public override string? RankOf(ColumnType type, string text) => UnlessInvalid(() => RankOf(TsVector.Parse(text)));

    public override byte[] Send(string stored) => TextSearchBinary.Write(TsVector.Parse(stored));

    public override string Receive(ReadOnlySpan<byte> bytes) => TextSearchBinary.ReadVector(bytes).ToString();

    /// <summary>PostgreSQL sorts by size first. Lexemes then ascend, while their positions and weights descend.</summary>
    private static string RankOf(TsVector vector)
    {
        var (rank, count) = (new StringBuilder(), vector.Lexemes.Length);
        rank.Append(CultureInfo.InvariantCulture, $"{vector.Bytes + (4 * count):X6}{count:X5}");
        foreach (var (text, occurrences) in vector.Lexemes)
        {
            rank.Append(occurrences.Length > 0 ? '0' : '1').Append(text).Append('\0').Append((char)(TsVector.MaxOccurrences - occurrences.Length));
            foreach (var (position, weight) in occurrences) rank.Append((char)(Occurrence.MaxPosition - position)).Append(3 - weight);
        }

        return rank.ToString();
    }
}

internal sealed class TsQueryDescriptor() : TextSearchDescriptor(TypeFamily.TsQuery, new(3615, 3645, "tsquery", null, -1, 'U', PgForm.Ranked))
{
    public override string Input(ColumnType type, string text) => TsQuery.Parse(text).ToString();

    public override byte[] Send(string stored) => TextSearchBinary.Write(TsQuery.Parse(stored));

    public override string Receive(ReadOnlySpan<byte> bytes) => TextSearchBinary.ReadQuery(bytes).ToString();
}
