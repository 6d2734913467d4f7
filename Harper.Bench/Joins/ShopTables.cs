using System.Globalization;
using static Harper.Bench.Joins.FilmTables;

namespace Harper.Bench.Joins;

/// <summary>Makes six tables of a shop, with the types that a mapper's migration gives them. At scale 1 there are 60,000 items in 24,000 purchases.</summary>
internal sealed class ShopTables(double scale)
{
    private static readonly string[] States = ["delivered", "shipped", "paid", "open", "cancelled"];
    private static readonly string[] Words = "red small soft wooden quick lamp chair mug kettle blanket good poor fine broken lovely".Split(' ');

    private readonly int _customers = Scaled(6_000, scale), _products = Scaled(3_000, scale), _purchases = Scaled(24_000, scale);

    public TradeTable[] All =>
    [
        new("category", "id:integer name:varchar(50) parent_id:integer!", Made(40, 1, (key, _) => [key, $"category {key}", key > 8 ? (key % 8) + 1 : null])),
        new("customer", "id:bigint email:varchar(254)! name:text active:boolean joined:timestamptz", Made(_customers, 2, (key, dice) =>
            [key, $"user{key}@example.com", Maybe(dice, 0.9, Text(dice, 2)), dice.Next(10) > 0, Time(dice.Next(500_000))])),
        new("product", "id:bigint category_id:integer! title:varchar(200) price:numeric(10,2) stock:integer", Made(_products, 3, (key, dice) =>
            [key, Skewed(dice, 40), $"{Text(dice, 3)} {key}", Money(dice), dice.Next(50)])),
        new("purchase", "id:bigint customer_id:bigint! state:varchar(20) total:numeric(10,2) created:timestamptz!", Made(_purchases, 4, (key, dice) =>
            [key, Skewed(dice, _customers), States[Skewed(dice, States.Length) - 1], Money(dice), Time((20 * key) + dice.Next(20))])) { IsLarge = true },
        new("item", "id:bigint purchase_id:bigint! product_id:bigint! quantity:integer price:numeric(10,2)", Made(Scaled(60_000, scale), 5, (key, dice) =>
            [key, dice.Next(_purchases) + 1, Skewed(dice, _products), Skewed(dice, 5), Money(dice)])) { IsLarge = true },
        new("review", "id:bigint product_id:bigint! customer_id:bigint! stars:smallint body:text created:timestamptz", Made(Scaled(12_000, scale), 6,
            (key, dice) => [key, Skewed(dice, _products), dice.Next(_customers) + 1, 6 - Skewed(dice, 5), Maybe(dice, 0.7, Text(dice, 9)), Time(40 * key)])),
    ];

    private static string Text(Random dice, int words) => string.Join(' ', dice.GetItems(Words, words));

    private static string Money(Random dice) => (Skewed(dice, 50_000) / 100m).ToString("0.00", CultureInfo.InvariantCulture);

    private static string Time(int minutes) => DateTime.UnixEpoch.AddYears(54).AddMinutes(minutes).ToString("u", CultureInfo.InvariantCulture);
}
