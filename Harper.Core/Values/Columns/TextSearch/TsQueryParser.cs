namespace Harper.Core.TextSearch;

/// <summary>Parses the text format of tsquery.</summary>
/// <param name="normalize">Replaces each term as it was written.</param>
internal sealed class TsQueryParser(string text, Func<TsQuery.Term, TsQuery> normalize)
{
    private readonly LexemeReader _reader = new(text, isQuery: true);

    public TsQuery Parse()
    {
        var query = _reader.SkipSpace().IsAtEnd ? TsQuery.Empty : Chain(QueryOperator.Or);
        return _reader.IsAtEnd ? query : throw _reader.SyntaxError();
    }

    private TsQuery Chain(QueryOperator operation)
    {
        var isPhrase = operation == QueryOperator.Phrase;
        var sign = isPhrase ? '<' : operation == QueryOperator.And ? '&' : '|';
        var query = Next();
        while (_reader.SkipSpace().Take(sign))
        {
            var distance = !isPhrase ? 0 : Before('>', _reader.Take('-') ? 1 : _reader.Number(TsQuery.MaxDistance + 1));
            query = new TsQuery.Binary(query, operation, Next(), distance);
        }

        return query;

        TsQuery Next() => isPhrase ? Operand() : Chain(operation + 1);
    }

    private TsQuery Operand()
    {
        TsQuery.CheckStack();
        if (_reader.SkipSpace().Take('!')) return new TsQuery.Not(Operand());
        if (_reader.Take('(')) return Before(')', Chain(QueryOperator.Or));
        if (_reader.Current == ':') throw _reader.SyntaxError();
        var (lexeme, weights, isPrefix) = (_reader.Lexeme(), 0, false);
        if (_reader.Take(':'))
        {
            for (; _reader.Current == '*' || Occurrence.WeightOf(_reader.Current) >= 0; _reader.At++)
            {
                if (_reader.Current == '*') isPrefix = true;
                else weights |= 1 << Occurrence.WeightOf(_reader.Current);
            }
        }

        return normalize(new TsQuery.Term(lexeme, weights, isPrefix));
    }

    private T Before<T>(char closing, T parsed) => _reader.Take(closing) ? parsed : throw _reader.SyntaxError();
}
