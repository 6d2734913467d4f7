namespace Harper.Core.Sql.Syntax;

/// <summary>Parses the items of a SELECT, and names them as the original does.</summary>
internal static class SelectItems
{
    public static SelectItem Parse(SqlTokens tokens, ExpressionParser expressions)
    {
        var start = tokens.Current.At;
        var value = expressions.Parse();
        if (value is Column && tokens.Current is { Kind: TokenKind.QuotedName, Value: [>= '0' and <= '9', ..] } place && place.At == tokens.TakenEnd
            && !IsAlias(place.Value))
            throw tokens.Source.Invalid(place.At, $"a place in brackets is not supported: write {value}->0 for the first element");
        var written = tokens.Source.Value[start..tokens.TakenEnd];
        var isFunction = value is Call call && written.StartsWith(call.Name, StringComparison.OrdinalIgnoreCase);
        var alias = value is Column { Name: null } ? "*" : tokens.Alias();
        return new SelectItem(value, alias ?? (value as Column)?.Name ?? (isFunction ? NameOf(value, tokens.Source.Value) : null) ?? written);
    }

    private static bool IsAlias(string words) => words.Any(char.IsLetter) && words.All(letter => char.IsLetterOrDigit(letter) || letter is ' ' or '_');

    /// <summary>The original's name for a function of columns, such as <c>ROUND(weight,1)</c>; null: it has none.</summary>
    private static string? NameOf(Expression expression, string statement) => expression switch
    {
        Column column => column.ToString(),
        Literal { Value: string text } when statement[expression.At] is '\'' or '"' => $"'{text}'",
        Literal { Value: double number } => SqlValue.Text(number),
        Call { Name: not ("CASE" or "NOT"), Detail: null } call when char.IsLetter(call.Name[0])
            && Array.ConvertAll(call.Arguments, argument => NameOf(argument, statement)) is var names && Array.IndexOf(names, null) < 0 =>
            $"{(call.Name is ['G', 'E', 'O', ..] ? statement.Substring(call.At, call.Name.Length) : call.Name)}({string.Join(',', names)})",
        _ => null,
    };
}
