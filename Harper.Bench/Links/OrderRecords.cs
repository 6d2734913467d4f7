using System.Globalization;
using System.Text;
using Harper.Bench.Load;

namespace Harper.Bench.Links;

/// <summary>Orders of a shop, of some 408 bytes of JSON: random numbers, names and words from short lists, and a token that no packer shortens.</summary>
internal static class OrderRecords
{
    private static readonly string[] Names = ["ada", "ben", "carla", "dev", "elif", "femi", "goran", "hana", "ines", "jun", "kofi", "lena", "mateo", "noor"];
    private static readonly string[] Cities = ["Lisbon", "Osaka", "Denver", "Nairobi", "Graz", "Lima", "Perth", "Tartu", "Quebec", "Pune", "Lyon", "Porto"];
    private static readonly string[] States = ["open", "paid", "packed", "shipped", "returned"];

    /// <summary>The body of an insert, and how many of its bytes are records.</summary>
    public static (string Body, int RecordBytes) Insert(BenchTable table, int first, int count)
    {
        var random = new Random(first);
        var json = new StringBuilder($$"""{"operation":"insert","database":"{{table.Database}}","table":"{{table.Name}}","records":[""");
        var head = json.Length;
        for (var number = first; number < first + count; number++)
        {
            var invariant = CultureInfo.InvariantCulture;
            json.Append(invariant, $"{{\"id\":\"{BenchRecords.SequentialKey(number)}\",\"customer_number\":{random.Next(1_000_000)},")
                .Append(invariant, $"\"customer_email\":\"{Pick(Names)}{random.Next(10_000)}@example.com\",\"order_status\":\"{Pick(States)}\",")
                .Append(invariant, $"\"delivery_city\":\"{Pick(Cities)}\",\"delivery_postal_code\":{random.Next(10_000, 100_000)},")
                .Append(invariant, $"\"number_of_items\":{random.Next(1, 12)},\"total_amount_in_cents\":{random.Next(100, 90_000)},")
                .Append(invariant, $"\"shipping_amount_in_cents\":{random.Next(4) * 295},\"currency_code\":\"EUR\",")
                .Append(invariant, $"\"payment_reference\":\"{random.NextInt64():x16}\",\"is_gift_wrapped\":{(random.Next(9) == 0 ? "true" : "false")},")
                .Append(invariant, $"\"warehouse_number\":{random.Next(40)},")
                .Append(invariant, $"\"requested_delivery_date\":\"2026-{random.Next(1, 13):00}-{random.Next(1, 29):00}\",")
                .Append(invariant, $"\"loyalty_points\":{random.Next(5000)}}},");
        }

        var bytes = json.Length - head - count;
        json.Length--;
        return (json.Append("]}").ToString(), bytes);

        string Pick(string[] words) => words[random.Next(words.Length)];
    }
}
