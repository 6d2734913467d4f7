namespace Harper.Tests.Model.Expected;

/// <summary>One value for each type of column that has many spellings for one stored text.</summary>
internal sealed record TypedValues(string? Amount, string? Price, string? Moment, string? Birthday, string? Tag)
{
    public const string Columns = "amount numeric UNIQUE, price numeric(18,2) CHECK (price < 100), moment timestamptz, birthday date, tag uuid";

    private const string Id = "a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11";

    public static readonly TypedValues None = new(null, null, null, null, null);

    /// <summary>As a client sends them, and as they come back. The amounts have another order as texts, two are equal, and two are equal as floats.</summary>
    public static readonly (TypedValues Sent, TypedValues Stored)[] All =
    [
        (None, None),
        (new("9.5", "9.505", "2024-01-31T12:00:00.123456+02:00", "2024-02-29", Id.ToUpperInvariant()),
            new("9.5", "9.51", "2024-01-31T10:00:00.123456Z", "2024-02-29", Id)),
        (new("9.50", "-1e1", "1969-12-31T23:59:59.999999Z", "0999-12-31", Id.Replace("-", "", StringComparison.Ordinal)),
            new("9.50", "-10.00", "1969-12-31T23:59:59.999999Z", "0999-12-31", Id)),
        (None with { Amount = "10.000000000000000001", Price = "99.994" }, None with { Amount = "10.000000000000000001", Price = "99.99" }),
        (None with { Amount = "1e1" }, None with { Amount = "10" }),
        (None with { Amount = "-2", Price = "99.995" }, None with { Amount = "-2", Price = "100.00" }),
    ];

    public static decimal? NumberOf(string? text) => text is null ? null : decimal.Parse(text, System.Globalization.CultureInfo.InvariantCulture);

    public Dictionary<string, object?> ByColumn() =>
        new() { ["amount"] = Amount, ["price"] = Price, ["moment"] = Moment, ["birthday"] = Birthday, ["tag"] = Tag };
}
