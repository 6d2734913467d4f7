using System.Text;
using Harper.Core.Operations;

namespace Harper.Core.TextSearch;

/// <summary>PostgreSQL's binary formats of tsvector and tsquery.</summary>
internal static class TextSearchBinary
{
    private const byte TermNode = 1, OperatorNode = 2;
    private const byte Not = 1, And = 2, Or = 3, Phrase = 4;
    private const int WeightShift = 14, AllWeights = 15;

    public static byte[] Write(TsVector vector)
    {
        var bytes = Number([], vector.Lexemes.Length, 4);
        foreach (var (text, occurrences) in vector.Lexemes)
        {
            Number(Text(bytes, text), occurrences.Length, 2);
            foreach (var (position, weight) in occurrences) Number(bytes, (weight << WeightShift) | position, 2);
        }

        return [.. bytes];
    }

    public static byte[] Write(TsQuery query)
    {
        var bytes = Number([], query.NodeCount, 4);
        foreach (var node in query.Nodes)
        {
            byte[] encoded = node switch
            {
                TsQuery.Term term => [.. Text([TermNode, (byte)term.Weights, Convert.ToByte(term.IsPrefix)], term.Text)],
                TsQuery.Binary { Operator: QueryOperator.Phrase } phrase => [.. Number([OperatorNode, Phrase], phrase.Distance, 2)],
                TsQuery.Binary binary => [OperatorNode, binary.Operator == QueryOperator.And ? And : Or],
                _ => [OperatorNode, Not],
            };
            bytes.AddRange(encoded);
        }

        return [.. bytes];
    }

    public static TsVector ReadVector(ReadOnlySpan<byte> bytes)
    {
        List<Lexeme> lexemes = [];
        var count = ReadNumber(ref bytes, 4);
        TsVector.CheckSize(count);
        while (lexemes.Count < count)
        {
            var text = ReadText(ref bytes);
            var occurrences = new Occurrence[ReadNumber(ref bytes, 2)];
            for (var index = 0; index < occurrences.Length; index++)
            {
                var packed = ReadNumber(ref bytes, 2);
                occurrences[index] = new Occurrence(packed & Occurrence.MaxPosition, packed >> WeightShift);
            }

            lexemes.Add(new Lexeme(text, occurrences));
        }

        return bytes.IsEmpty ? TsVector.Of(lexemes) : throw Malformed();
    }

    public static TsQuery ReadQuery(ReadOnlySpan<byte> bytes)
    {
        var count = ReadNumber(ref bytes, 4);
        var query = count == 0 ? TsQuery.Empty : ReadNode(ref bytes);
        return bytes.IsEmpty && query.NodeCount == count ? query : throw Malformed();
    }

    private static TsQuery ReadNode(ref ReadOnlySpan<byte> bytes)
    {
        TsQuery.CheckStack();
        switch (ReadNumber(ref bytes, 1), ReadNumber(ref bytes, 1))
        {
            case (TermNode, <= AllWeights and var weights):
                var isPrefix = ReadNumber(ref bytes, 1) != 0;
                return new TsQuery.Term(ReadText(ref bytes), weights, isPrefix);
            case (OperatorNode, Not):
                return new TsQuery.Not(ReadNode(ref bytes));
            case (OperatorNode, (And or Or or Phrase) and var code):
                var operation = code switch { And => QueryOperator.And, Or => QueryOperator.Or, _ => QueryOperator.Phrase };
                var distance = code == Phrase ? ReadNumber(ref bytes, 2) : 0;
                var right = ReadNode(ref bytes);
                return new TsQuery.Binary(ReadNode(ref bytes), operation, right, distance);
            default:
                throw Malformed();
        }
    }

    private static List<byte> Number(List<byte> to, int number, int length)
    {
        while (--length >= 0) to.Add((byte)(number >> (8 * length)));
        return to;
    }

    private static List<byte> Text(List<byte> to, string text)
    {
        to.AddRange(Encoding.UTF8.GetBytes(text));
        to.Add(0);
        return to;
    }

    private static int ReadNumber(ref ReadOnlySpan<byte> bytes, int length)
    {
        if (bytes.Length < length) throw Malformed();
        var number = 0;
        foreach (var next in bytes[..length]) number = (number << 8) | next;
        bytes = bytes[length..];
        return number >= 0 ? number : throw Malformed();
    }

    private static string ReadText(ref ReadOnlySpan<byte> bytes)
    {
        var length = bytes.IndexOf((byte)0);
        if (length <= 0 || !System.Text.Unicode.Utf8.IsValid(bytes[..length])) throw Malformed();
        var text = Encoding.UTF8.GetString(bytes[..length]);
        bytes = bytes[(length + 1)..];
        return text;
    }

    private static OperationError Malformed() => LexemeReader.Error("22P03", "incorrect binary data format for type tsvector or tsquery");
}
