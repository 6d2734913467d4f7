namespace Harper.Core.Values;

/// <summary>
/// The deliberate differences between the roads that compare a constant with stored values (ADR 29).
/// Each has a row in docs/reference/schemas.md, under "Comparing values".
/// </summary>
[Flags]
internal enum CoercionRules
{
    /// <summary>The constant is cast as a write would cast it, and equals the result and itself. An ID equals its number.</summary>
    None = 0,

    /// <summary>
    /// A cast must be reversible: "7" becomes 7, but "007" matches nothing, because the users 7 and 007 are two.
    /// For the same reason the float that a long number is rounded to is an ambiguous candidate.
    /// </summary>
    PlainSpelling = 1 << 0,

    /// <summary>1, 0 and "TRUE" are cast to a Boolean too.</summary>
    LooseTruths = 1 << 1,

    /// <summary>
    /// A long whole number is an identifier, unless it is in a Float. The float 1.2345678901234568e18 means 1234567890123456800,
    /// as it is shown. 9007199254740993 also equals its text, and the float to which an original has rounded it.
    /// </summary>
    LongIdentifiers = 1 << 2,

    /// <summary>Even a float with few digits may be a rounded identifier: the key 10000000000000001 may be stored as 1e16.</summary>
    RoundedKeys = 1 << 3,

    /// <summary>
    /// In a Float, a number from 2^53 on equals all its <see cref="LargeNumbers.Roundings"/>.
    /// In a BigInt, the float 1e23 is a 1 with 23 zeros, and not its exact value 99999999999999991611392.
    /// </summary>
    RoundedFloats = 1 << 4,

    /// <summary>In a String, "7" also equals a 7 from a former type.</summary>
    FormerNumbers = 1 << 5,

    /// <summary>"7" also equals 7, whatever the type. "007" does not.</summary>
    TextAsNumber = 1 << 6,

    /// <summary>7 also equals "7", whatever the type.</summary>
    NumberAsText = 1 << 7,

    /// <summary>"true" also equals true, whatever the type.</summary>
    TextAsTruth = 1 << 8,

    /// <summary>true also equals "true" and 1, whatever the type.</summary>
    TruthAsText = 1 << 9,

    /// <summary>All stored values are read in the declared type, so candidates of another kind are left out.</summary>
    OnlyDeclaredKind = 1 << 10,

    Key = LongIdentifiers | RoundedKeys | FormerNumbers,

    Search = LongIdentifiers | FormerNumbers | LooseTruths | RoundedFloats,

    /// <summary>SQL compares numbers by their exact value, so it has no <see cref="LongIdentifiers"/>.</summary>
    Sql = LooseTruths | RoundedFloats,

    RowRule = PlainSpelling,

    AllSpellings = TextAsNumber | NumberAsText | TextAsTruth | TruthAsText,
}
