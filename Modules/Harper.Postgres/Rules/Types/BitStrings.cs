namespace Harper.Core.Sql.Postgres;

/// <summary>Casts through <c>bit(n)</c>, which are the usual way from hexadecimal digits to an integer.</summary>
internal static class BitStrings
{
    private const int MaxLength = 4096;

    public static Typed Cast(Typed value, int[] sizes, PgLowering statement)
    {
        if (sizes is not [>= 1 and var length]) throw PgError.BadArgument("length for type bit must be at least 1");
        if (length > MaxLength) throw TooLong();
        if (value.Type == PgType.Int4 || value.Type == PgType.Int8)
            return statement.Map($"bit{length}", value, PgType.Bit, number => OfInteger(PgValue.Long(number), length));
        var bits = statement.Convert(value, PgType.Bit, CastPlace.Explicit);
        return statement.Map($"bit{length}", bits, PgType.Bit, digits => PgValue.Text(digits).PadRight(length, '0')[..length]);
    }

    public static string Parse(string text)
    {
        if (text.Length > MaxLength) throw TooLong();
        if (text is ['x' or 'X', .. var hex] && hex.All(char.IsAsciiHexDigit))
            return string.Concat(hex.Select(digit => OfInteger(Convert.ToInt64($"{digit}", 16), 4)));
        var digits = text is ['b' or 'B', ..] ? text[1..] : text;
        return digits.All(digit => digit is '0' or '1') ? digits : throw PgError.BadText(PgType.Bit, text);
    }

    public static object ToInteger(string bits, PgType type)
    {
        if (bits.Length > 8 * type.Length) throw PgError.OutOfRange(type);
        var number = Convert.ToInt64(bits.PadLeft(1, '0'), 2);
        return PgValue.Whole(type == PgType.Int4 ? (int)number : number, type);
    }

    private static string OfInteger(long number, int length) => Convert.ToString(number, 2).PadLeft(length, number < 0 ? '1' : '0')[^length..];

    private static Operations.OperationError TooLong() => PgError.NotServed($"a bit string of more than {MaxLength} digits");
}
