using System.Text;
using Harper.Core.Sql.Indexes;
using Harper.Core.TextSearch;

namespace Harper.Core.Sql.Postgres;

/// <summary>The keys of a tsvector in an inverted index: its lexemes. Positions and weights are tested on the rows.</summary>
internal sealed class TsVectorKeyExtractor : IKeyExtractor
{
    private const int MaxKeyBytes = 256, MaxGroups = 8;

    /// <summary>The query without its negations. Null if it can match a document that has none of its lexemes.</summary>
    public static TsQuery? Indexable(TsQuery query)
    {
        TsQuery.CheckStack();
        if (query is not TsQuery.Binary binary) return query is TsQuery.Not ? null : query;
        var (left, right) = (Indexable(binary.Left), Indexable(binary.Right));
        if (left is not null && right is not null) return new TsQuery.Binary(left, binary.Operator, right, binary.Distance);
        return binary.Operator == QueryOperator.Or ? null : left ?? right;
    }

    public IEnumerable<byte[]> KeysOf(object value) => TextSearchValues.Vector(value).Lexemes.Select(lexeme => KeyOf(lexeme.Text));

    public bool Supports(string operation) => operation is "@@" or "@@@";

    public IEnumerable<SoughtKey[]> RequiredKeys(string operation, object operand) =>
        Indexable(TextSearchValues.Query(operand)) is { } query ? GroupsOf(query) : [];

    private static byte[] KeyOf(string lexeme)
    {
        var key = Encoding.UTF8.GetBytes(lexeme);
        return key.Length > MaxKeyBytes ? key[..MaxKeyBytes] : key;
    }

    /// <summary>The first clauses of the conjunctive normal form. Leaving clauses out only finds more rows.</summary>
    private static List<SoughtKey[]> GroupsOf(TsQuery query)
    {
        TsQuery.CheckStack();
        if (query is TsQuery.Term term) return [[new SoughtKey(KeyOf(term.Text), term.IsPrefix)]];
        if (query is not TsQuery.Binary binary) return [[]];
        var (left, right) = (GroupsOf(binary.Left), GroupsOf(binary.Right));
        var groups = binary.Operator == QueryOperator.Or ? left.SelectMany(_ => right, (one, other) => one.Concat(other).ToArray()) : left.Concat(right);
        return [.. groups.Take(MaxGroups)];
    }
}
