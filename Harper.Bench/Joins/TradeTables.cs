using System.Globalization;

namespace Harper.Bench.Joins;

/// <param name="Columns">Each as its name and its type. The first is the key, and an exclamation mark asks for an index.</param>
internal sealed record TradeTable(string Name, string Columns, IEnumerable<object?[]> Rows)
{
    /// <summary>One of the tables that a cluster would spread.</summary>
    public bool IsLarge { get; init; }

    public (string Name, string Type, bool IsIndexed)[] Fields { get; } =
        [.. Columns.Split(' ').Select(column => (column.Split(':')[0], column.Split(':') is [_, var type] ? type.TrimEnd('!') : "String", column[^1] == '!'))];

    public string Schema => $"type {Name} @table {{ "
        + string.Concat(Fields.Select((one, place) => $"{one.Name}: {one.Type} {(place == 0 ? "@primaryKey " : one.IsIndexed ? "@indexed " : "")}")) + "}\n";

    public string Create => $"CREATE TABLE {Name} ({string.Join(", ", Fields.Select(one => $"{one.Name} {one.Type.Replace("String", "text")}"))})";

    public IEnumerable<string> Lines =>
        Rows.Select(row => string.Join('\t', row.Select(value => value is null ? @"\N" : Convert.ToString(value, CultureInfo.InvariantCulture))));
}

/// <summary>
/// Makes eight tables of a trading company. Their columns, sizes and distributions are derived from TPC-H, but this is not its generator, so no figure is
/// comparable with its results. A table here has a key of one attribute, so two of them get a number as their key, in all systems.
/// </summary>
internal sealed class TradeTables(double scale)
{
    private const int OrderDays = 2406, Today = 1263;

    private static readonly string[] Regions = ["AFRICA", "AMERICA", "ASIA", "EUROPE", "MIDDLE EAST"];
    private static readonly string[] Nations = ("ALGERIA,ETHIOPIA,KENYA,MOROCCO,MOZAMBIQUE,ARGENTINA,BRAZIL,CANADA,PERU,UNITED STATES,CHINA,INDIA,INDONESIA,"
        + "JAPAN,VIETNAM,FRANCE,GERMANY,ROMANIA,RUSSIA,UNITED KINGDOM,EGYPT,IRAN,IRAQ,JORDAN,SAUDI ARABIA").Split(',');
    private static readonly string[] Colours = ["green", "forest", .. Enumerable.Range(10, 90).Select(number => $"hue{number}")];
    private static readonly string[] Words = ("special requests early parcels wait beside the heavy crates while clerks count open bills and drivers load "
        + "fragile goods before noon since late ships bring fresh orders from distant ports under clear skies").Split(' ');
    private static readonly string[] Days = [.. Enumerable.Range(0, 2600).Select(day => $"{new DateOnly(1992, 1, 1).AddDays(day):O}")];

    private readonly int _suppliers = Math.Max(4, (int)(10_000 * scale)), _parts = (int)(200_000 * scale), _customers = (int)(150_000 * scale);

    public TradeTable[] All =>
    [
        new("region", "r_regionkey:Int r_name r_comment", Rows(5, (key, dice) => [key - 1, Regions[key - 1], Text(dice, 12)])),
        new("nation", "n_nationkey:Int n_name n_regionkey:Int! n_comment", Rows(25, (key, dice) => [key - 1, Nations[key - 1], (key - 1) / 5, Text(dice, 12)])),
        new("supplier", "s_suppkey:Int s_name s_address s_nationkey:Int! s_phone s_acctbal:Float s_comment",
            Rows(_suppliers, (key, dice) => [.. Firm("Supplier", key, dice), Text(dice, 10) + (key % 400 == 7 ? " Customer sent Complaints" : "")])),
        new("customer", "c_custkey:Int c_name c_address c_nationkey:Int! c_phone c_acctbal:Float c_mktsegment c_comment", Rows(_customers, (key, dice) =>
            [.. Firm("Customer", key, dice), Any(dice, "AUTOMOBILE", "BUILDING", "FURNITURE", "HOUSEHOLD", "MACHINERY"), Text(dice, 12)])),
        new("part", "p_partkey:Int p_name p_mfgr p_brand p_type p_size:Int p_container p_retailprice:Float p_comment", Rows(_parts, Part)),
        new("partsupp", "ps_id:Int ps_partkey:Int! ps_suppkey:Int! ps_availqty:Int ps_supplycost:Float ps_comment", Rows(4 * _parts, (key, dice) =>
            [key, (key + 3) / 4, SupplierOf((key + 3) / 4, key % 4), dice.Next(1, 10_000), dice.Next(100, 100_001) / 100d, Text(dice, 20)])) { IsLarge = true },
        new("orders", "o_orderkey:Int o_custkey:Int! o_orderstatus o_totalprice:Float o_orderdate:Date! o_orderpriority o_clerk o_shippriority:Int o_comment",
            Orders().Select(order => order.Head)) { IsLarge = true },
        new("lineitem", "l_id:Int l_orderkey:Int! l_partkey:Int! l_suppkey:Int! l_linenumber:Int l_quantity:Float l_extendedprice:Float l_discount:Float "
            + "l_tax:Float l_returnflag l_linestatus l_shipdate:Date! l_commitdate:Date l_receiptdate:Date l_shipinstruct l_shipmode l_comment",
            Orders().SelectMany(order => order.Lines)) { IsLarge = true },
    ];

    private static IEnumerable<object[]> Rows(int count, Func<int, Random, object[]> row)
    {
        var dice = new Random(count);
        for (var key = 1; key <= count; key++) yield return row(key, dice);
    }

    private static string Any(Random dice, params ReadOnlySpan<string> choices) => choices[dice.Next(choices.Length)];

    private static string Text(Random dice, int words) => string.Join(' ', dice.GetItems(Words, dice.Next(words / 2, (words * 3 / 2) + 1)));

    private static int CentsOf(int part) => 90_000 + (part / 10 % 20_001) + (100 * (part % 1000));

    private static object[] Firm(string kind, int key, Random dice)
    {
        var nation = dice.Next(Nations.Length);
        return [key, $"{kind}#{key:D9}", Text(dice, 4), nation, $"{nation + 10}-{dice.Next():000-000-0000}", dice.Next(-99_999, 1_000_000) / 100d];
    }

    private static object[] Part(int key, Random dice)
    {
        var maker = dice.Next(1, 6);
        var type = $"{Any(dice, "STANDARD", "SMALL", "MEDIUM", "LARGE", "ECONOMY", "PROMO")} "
            + $"{Any(dice, "ANODIZED", "BURNISHED", "PLATED", "POLISHED", "BRUSHED")} {Any(dice, "TIN", "NICKEL", "BRASS", "STEEL", "COPPER")}";
        return
        [
            key, string.Join(' ', dice.GetItems(Colours, 5)), $"Manufacturer#{maker}", $"Brand#{maker}{dice.Next(1, 6)}", type, dice.Next(1, 51),
            $"{Any(dice, "SM", "LG", "MED", "JUMBO", "WRAP")} {Any(dice, "CASE", "BOX", "BAG", "JAR", "PKG", "PACK", "CAN", "DRUM")}",
            CentsOf(key) / 100d, Text(dice, 2),
        ];
    }

    private int SupplierOf(int part, int which) => ((part + (part / _suppliers * 7) + (which * (_suppliers / 4))) % _suppliers) + 1;

    /// <summary>The keys have gaps, and every third customer orders nothing.</summary>
    private IEnumerable<(object[] Head, object[][] Lines)> Orders()
    {
        var dice = new Random(1);
        for (var number = 0; number < 10 * _customers; number++)
        {
            var (key, day, customer) = ((number / 8 * 32) + (number % 8) + 1, dice.Next(OrderDays), (3 * dice.Next(_customers / 3)) + dice.Next(1, 3));
            object[][] lines = [.. Enumerable.Range(1, dice.Next(1, 8)).Select(line => Line(key, line, day, dice))];
            var total = Math.Round(lines.Sum(line => (double)line[6] * (1 - (double)line[7]) * (1 + (double)line[8])), 2);
            var status = Array.TrueForAll(lines, line => line[10].Equals(lines[0][10])) ? lines[0][10] : "P";
            var priority = Any(dice, "1-URGENT", "2-HIGH", "3-MEDIUM", "4-NOT SPECIFIED", "5-LOW");
            yield return ([key, customer, status, total, Days[day], priority, $"Clerk#{dice.Next(1000):D9}", 0, Text(dice, 8)], lines);
        }
    }

    private object[] Line(int order, int line, int day, Random dice)
    {
        var (part, quantity, shipped) = (dice.Next(_parts) + 1, dice.Next(1, 51), day + dice.Next(1, 122));
        var received = shipped + dice.Next(1, 31);
        return
        [
            (8 * order) + line, order, part, SupplierOf(part, dice.Next(4)), line, quantity, quantity * CentsOf(part) / 100d, dice.Next(11) / 100d,
            dice.Next(9) / 100d, received <= Today ? Any(dice, "R", "A") : "N", shipped > Today ? "O" : "F", Days[shipped], Days[day + dice.Next(30, 91)],
            Days[received], Any(dice, "DELIVER IN PERSON", "COLLECT COD", "NONE", "TAKE BACK RETURN"),
            Any(dice, "REG AIR", "AIR", "RAIL", "SHIP", "TRUCK", "MAIL", "FOB"), Text(dice, 4),
        ];
    }
}
