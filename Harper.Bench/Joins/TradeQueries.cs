namespace Harper.Bench.Joins;

/// <summary>
/// The 22 questions of TPC-H, written anew in SQL that all three systems take, with the same joins and sub-selects. The twentieth has a NULLIF, because our SUM
/// of no rows is 0.
/// </summary>
internal static class TradeQueries
{
    private const string Net = "l_extendedprice * (1 - l_discount)";
    private const string Sale = "o_custkey = c_custkey AND l_orderkey = o_orderkey AND s_suppkey = l_suppkey";
    private const string EuropeanOffer =
        "ps_partkey = p_partkey AND s_suppkey = ps_suppkey AND n_nationkey = s_nationkey AND r_regionkey = n_regionkey AND r_name = 'EUROPE'";
    private const string GermanStock = "FROM partsupp, supplier, nation WHERE s_suppkey = ps_suppkey AND n_nationkey = s_nationkey AND n_name = 'GERMANY'";
    private const string OtherSupplier = "SELECT * FROM lineitem other WHERE other.l_orderkey = own.l_orderkey AND other.l_suppkey <> own.l_suppkey";
    private const string Dialled = "SUBSTRING(c_phone, 1, 2) IN ('13', '17', '18', '23', '29', '30', '31')";

    public static string[] All(double scale) =>
    [
        $"""
        SELECT l_returnflag, l_linestatus, SUM(l_quantity) AS pieces, SUM(l_extendedprice) AS gross, SUM({Net}) AS net, SUM({Net} * (1 + l_tax)) AS taxed,
          AVG(l_quantity) AS mean_pieces, AVG(l_extendedprice) AS mean_price, AVG(l_discount) AS mean_discount, COUNT(*) AS n FROM lineitem
          WHERE l_shipdate <= DATE '1998-12-01' - INTERVAL '90' DAY GROUP BY 1, 2 ORDER BY 1, 2
        """,
        $"""
        SELECT s_acctbal, s_name, n_name, p_partkey, p_mfgr, s_address, s_phone, s_comment FROM part, supplier, partsupp, nation, region WHERE p_size = 15
          AND p_type LIKE '%BRASS' AND {EuropeanOffer} AND ps_supplycost = (SELECT MIN(ps_supplycost) FROM partsupp, supplier, nation, region
          WHERE {EuropeanOffer}) ORDER BY 1 DESC, 3, 2, 4 LIMIT 100
        """,
        $"""
        SELECT l_orderkey, SUM({Net}) AS net, o_orderdate, o_shippriority FROM customer JOIN orders ON o_custkey = c_custkey
          JOIN lineitem ON l_orderkey = o_orderkey WHERE c_mktsegment = 'BUILDING' AND o_orderdate < DATE '1995-03-15' AND l_shipdate > DATE '1995-03-15'
          GROUP BY 1, 3, 4 ORDER BY 2 DESC, 3 LIMIT 10
        """,
        $"""
        SELECT o_orderpriority, COUNT(*) AS n FROM orders WHERE {Within("o_orderdate", "1993-07", 3)} AND EXISTS (SELECT * FROM lineitem
          WHERE l_orderkey = o_orderkey AND l_receiptdate > l_commitdate) GROUP BY 1 ORDER BY 1
        """,
        $"""
        SELECT n_name, SUM({Net}) AS net FROM customer, orders, lineitem, supplier, nation, region WHERE {Sale} AND c_nationkey = s_nationkey
          AND n_nationkey = s_nationkey AND r_regionkey = n_regionkey AND r_name = 'ASIA' AND {Within("o_orderdate", "1994-01", 12)} GROUP BY 1
          ORDER BY 2 DESC
        """,
        $"""
        SELECT SUM(l_extendedprice * l_discount) AS given FROM lineitem WHERE {Within("l_shipdate", "1994-01", 12)} AND l_discount BETWEEN 0.05 AND 0.07
          AND l_quantity < 24
        """,
        $"""
        SELECT seller, buyer, shipped, SUM(net) AS net FROM (SELECT a.n_name AS seller, b.n_name AS buyer, EXTRACT(YEAR
          FROM l_shipdate) AS shipped, {Net} AS net FROM supplier, lineitem, orders, customer, nation a, nation b WHERE {Sale}
          AND a.n_nationkey = s_nationkey AND b.n_nationkey = c_nationkey AND ((a.n_name = 'FRANCE' AND b.n_name = 'GERMANY') OR (a.n_name = 'GERMANY'
          AND b.n_name = 'FRANCE')) AND l_shipdate BETWEEN DATE '1995-01-01' AND DATE '1996-12-31') sales GROUP BY 1, 2, 3 ORDER BY 1, 2, 3
        """,
        $"""
        SELECT ordered, SUM(CASE WHEN seller = 'BRAZIL' THEN net ELSE 0 END) / SUM(net) AS portion FROM (SELECT EXTRACT(YEAR
          FROM o_orderdate) AS ordered, {Net} AS net, a.n_name AS seller FROM part, supplier, lineitem, orders, customer, nation b, nation a, region
          WHERE {Sale} AND p_partkey = l_partkey AND a.n_nationkey = s_nationkey AND b.n_nationkey = c_nationkey AND r_regionkey = b.n_regionkey
          AND r_name = 'AMERICA' AND p_type = 'ECONOMY ANODIZED STEEL' AND o_orderdate BETWEEN DATE '1995-01-01' AND DATE '1996-12-31') sales GROUP BY 1
          ORDER BY 1
        """,
        $"""
        SELECT seller, ordered, SUM(gain) AS gain FROM (SELECT n_name AS seller, EXTRACT(YEAR
          FROM o_orderdate) AS ordered, {Net} - ps_supplycost * l_quantity AS gain FROM part, supplier, lineitem, partsupp, orders, nation
          WHERE p_name LIKE '%green%' AND p_partkey = l_partkey AND s_suppkey = l_suppkey AND ps_partkey = l_partkey AND ps_suppkey = l_suppkey
          AND o_orderkey = l_orderkey AND n_nationkey = s_nationkey) sales GROUP BY 1, 2 ORDER BY 1, 2 DESC
        """,
        $"""
        SELECT c_custkey, c_name, SUM({Net}) AS net, c_acctbal, n_name, c_address, c_phone, c_comment FROM customer JOIN orders ON o_custkey = c_custkey
          JOIN lineitem ON l_orderkey = o_orderkey JOIN nation ON n_nationkey = c_nationkey WHERE l_returnflag = 'R'
          AND {Within("o_orderdate", "1993-10", 3)} GROUP BY 1, 2, 4, 5, 6, 7, 8 ORDER BY 3 DESC LIMIT 20
        """,
        $"""
        SELECT ps_partkey, SUM(ps_supplycost * ps_availqty) AS worth {GermanStock} GROUP BY 1 HAVING SUM(ps_supplycost * ps_availqty) > (SELECT
          SUM(ps_supplycost * ps_availqty) / {(int)(10_000 * scale)} {GermanStock}) ORDER BY 2 DESC
        """,
        $"""
        SELECT l_shipmode, SUM(CASE WHEN o_orderpriority = '1-URGENT' OR o_orderpriority = '2-HIGH' THEN 1 ELSE 0 END) AS urgent,
          SUM(CASE WHEN o_orderpriority <> '1-URGENT' AND o_orderpriority <> '2-HIGH' THEN 1 ELSE 0 END) AS usual FROM orders
          JOIN lineitem ON l_orderkey = o_orderkey WHERE l_shipmode IN ('MAIL', 'SHIP') AND l_shipdate < l_commitdate AND l_commitdate < l_receiptdate
          AND {Within("l_receiptdate", "1994-01", 12)} GROUP BY 1 ORDER BY 1
        """,
        """
        SELECT placed, COUNT(*) AS n FROM (SELECT c_custkey, COUNT(o_orderkey) AS placed FROM customer LEFT JOIN orders ON o_custkey = c_custkey
          AND o_comment NOT LIKE '%special%requests%' GROUP BY 1) counted GROUP BY 1 ORDER BY 2 DESC, 1 DESC
        """,
        $"""
        SELECT 100 * SUM(CASE WHEN p_type LIKE 'PROMO%' THEN {Net} ELSE 0 END) / SUM({Net}) AS portion FROM lineitem JOIN part ON p_partkey = l_partkey
          WHERE {Within("l_shipdate", "1995-09", 1)}
        """,
        $"""
        WITH sold AS (SELECT l_suppkey AS seller, SUM({Net}) AS net FROM lineitem WHERE {Within("l_shipdate", "1996-01", 3)}
          GROUP BY 1) SELECT s_suppkey, s_name, s_address, s_phone, net FROM supplier JOIN sold ON seller = s_suppkey WHERE net = (SELECT MAX(net)
          FROM sold) ORDER BY 1
        """,
        """
        SELECT p_brand, p_type, p_size, COUNT(DISTINCT ps_suppkey) AS n FROM partsupp JOIN part ON p_partkey = ps_partkey WHERE p_brand <> 'Brand#45'
          AND p_type NOT LIKE 'MEDIUM POLISHED%' AND p_size IN (3, 9, 14, 19, 23, 36, 45, 49) AND ps_suppkey NOT IN (SELECT s_suppkey FROM supplier
          WHERE s_comment LIKE '%Customer%Complaints%') GROUP BY 1, 2, 3 ORDER BY 4 DESC, 1, 2, 3
        """,
        """
        SELECT SUM(l_extendedprice) / 7 AS yearly FROM lineitem JOIN part ON p_partkey = l_partkey WHERE p_brand = 'Brand#23' AND p_container = 'MED BOX'
          AND l_quantity < (SELECT 0.2 * AVG(l_quantity) FROM lineitem WHERE l_partkey = p_partkey)
        """,
        """
        SELECT c_name, c_custkey, o_orderkey, o_orderdate, o_totalprice, SUM(l_quantity) AS pieces FROM customer JOIN orders ON o_custkey = c_custkey
          JOIN lineitem ON l_orderkey = o_orderkey WHERE o_orderkey IN (SELECT l_orderkey FROM lineitem GROUP BY 1 HAVING SUM(l_quantity) > 300)
          GROUP BY 1, 2, 3, 4, 5 ORDER BY 5 DESC, 4 LIMIT 100
        """,
        $"""
        SELECT SUM({Net}) AS net FROM lineitem, part WHERE {Flown(12, "SM", 1, 5)} OR {Flown(23, "MED", 10, 10)} OR {Flown(34, "LG", 20, 15)}
        """,
        $"""
        SELECT s_name, s_address FROM supplier JOIN nation ON n_nationkey = s_nationkey WHERE n_name = 'CANADA' AND s_suppkey IN (SELECT ps_suppkey
          FROM partsupp WHERE ps_partkey IN (SELECT p_partkey FROM part WHERE p_name LIKE 'forest%')
          AND ps_availqty > (SELECT 0.5 * NULLIF(SUM(l_quantity), 0) FROM lineitem WHERE l_partkey = ps_partkey AND l_suppkey = ps_suppkey
          AND {Within("l_shipdate", "1994-01", 12)})) ORDER BY 1
        """,
        $"""
        SELECT s_name, COUNT(*) AS n FROM supplier, lineitem own, orders, nation WHERE own.l_suppkey = s_suppkey AND o_orderkey = own.l_orderkey
          AND n_nationkey = s_nationkey AND n_name = 'SAUDI ARABIA' AND o_orderstatus = 'F' AND own.l_receiptdate > own.l_commitdate
          AND EXISTS ({OtherSupplier}) AND NOT EXISTS ({OtherSupplier} AND other.l_receiptdate > other.l_commitdate) GROUP BY 1
          ORDER BY 2 DESC, 1 LIMIT 100
        """,
        $"""
        SELECT code, COUNT(*) AS n, SUM(c_acctbal) AS balance FROM (SELECT SUBSTRING(c_phone, 1, 2) AS code, c_acctbal FROM customer WHERE {Dialled}
          AND c_acctbal > (SELECT AVG(c_acctbal) FROM customer WHERE c_acctbal > 0 AND {Dialled}) AND NOT EXISTS (SELECT * FROM orders
          WHERE o_custkey = c_custkey)) idle GROUP BY 1 ORDER BY 1
        """,
    ];

    private static string Within(string day, string month, int months) =>
        $"{day} >= DATE '{month}-01' AND {day} < DATE '{month}-01' + INTERVAL '{months}' MONTH";

    /// <summary>Each branch of the OR has the condition of the join.</summary>
    private static string Flown(int brand, string box, int pieces, int size) => $"""
        (p_partkey = l_partkey AND p_brand = 'Brand#{brand}' AND p_container IN ('{box} CASE', '{box} BOX', '{box} PACK', '{box} PKG')
          AND l_quantity >= {pieces} AND l_quantity <= {pieces} + 10 AND p_size BETWEEN 1 AND {size}
          AND l_shipmode IN ('AIR', 'AIR REG') AND l_shipinstruct = 'DELIVER IN PERSON')
        """;
}
