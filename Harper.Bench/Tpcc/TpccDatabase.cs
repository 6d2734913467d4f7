namespace Harper.Bench.Tpcc;

/// <summary>The tables of a workload derived from TPC-C, at a tenth of its rows per warehouse. Results are not comparable to TPC-C's.</summary>
internal static class TpccDatabase
{
    public const int Districts = 10, Customers = 300, LastNames = 100, Items = 10_000;

    public const string Schema = """
        CREATE TABLE warehouse (w_id int PRIMARY KEY, w_name text, w_tax numeric(4, 4), w_ytd numeric(12, 2));
        CREATE TABLE district (d_w_id int REFERENCES warehouse, d_id int, d_name text, d_tax numeric(4, 4), d_ytd numeric(12, 2),
          d_next_o_id int, PRIMARY KEY (d_w_id, d_id));
        CREATE TABLE customer (c_w_id int, c_d_id int, c_id int, c_first text, c_last text, c_discount numeric(4, 4),
          c_balance numeric(12, 2), c_ytd_payment numeric(12, 2), c_payment_cnt int, c_delivery_cnt int, c_data text,
          PRIMARY KEY (c_w_id, c_d_id, c_id), FOREIGN KEY (c_w_id, c_d_id) REFERENCES district);
        CREATE INDEX ON customer (c_w_id, c_d_id, c_last, c_first);
        CREATE TABLE history (h_w_id int, h_d_id int, h_c_id int, h_date timestamp, h_amount numeric(6, 2));
        CREATE TABLE item (i_id int PRIMARY KEY, i_name text, i_price numeric(5, 2));
        CREATE TABLE stock (s_w_id int REFERENCES warehouse, s_i_id int REFERENCES item, s_quantity int, s_ytd int, s_order_cnt int,
          s_data text, PRIMARY KEY (s_w_id, s_i_id));
        CREATE TABLE orders (o_w_id int, o_d_id int, o_id int, o_c_id int, o_entry_d timestamp, o_carrier_id int, o_ol_cnt int,
          PRIMARY KEY (o_w_id, o_d_id, o_id), FOREIGN KEY (o_w_id, o_d_id, o_c_id) REFERENCES customer);
        CREATE INDEX ON orders (o_w_id, o_d_id, o_c_id, o_id);
        CREATE TABLE new_order (no_w_id int, no_d_id int, no_o_id int, PRIMARY KEY (no_w_id, no_d_id, no_o_id),
          FOREIGN KEY (no_w_id, no_d_id, no_o_id) REFERENCES orders);
        CREATE TABLE order_line (ol_w_id int, ol_d_id int, ol_o_id int, ol_number int, ol_i_id int, ol_delivery_d timestamp,
          ol_quantity int, ol_amount numeric(6, 2), PRIMARY KEY (ol_w_id, ol_d_id, ol_o_id, ol_number),
          FOREIGN KEY (ol_w_id, ol_d_id, ol_o_id) REFERENCES orders);
        """;

    /// <summary>Each query counts the violations of a condition.</summary>
    public static readonly (string Condition, string Query)[] ConsistencyChecks =
    [
        ("a warehouse's revenue is that of its districts",
            "SELECT count(*) FROM warehouse WHERE w_ytd IS DISTINCT FROM (SELECT sum(d_ytd) FROM district WHERE d_w_id = w_id)"),
        ("a district's revenue is the sum of its payments", """
            SELECT count(*) FROM district
            WHERE d_ytd IS DISTINCT FROM (SELECT sum(h_amount) FROM history WHERE h_w_id = d_w_id AND h_d_id = d_id)
            """),
        ("a district's orders are numbered without gaps", """
            SELECT count(*) FROM district
            LEFT JOIN (SELECT o_w_id, o_d_id, max(o_id) AS latest, count(*) AS placed FROM orders GROUP BY 1, 2) o
              ON o_w_id = d_w_id AND o_d_id = d_id
            WHERE d_next_o_id - 1 IS DISTINCT FROM latest OR placed <> latest
            """),
        ("orders are delivered oldest first", """
            SELECT count(*) FROM (SELECT 1 FROM new_order GROUP BY no_w_id, no_d_id HAVING max(no_o_id) - min(no_o_id) + 1 <> count(*)) gaps
            """),
        ("an order is new exactly if it has no carrier", """
            SELECT count(*) FROM orders LEFT JOIN new_order ON no_w_id = o_w_id AND no_d_id = o_d_id AND no_o_id = o_id
            WHERE (o_carrier_id IS NULL) = (no_o_id IS NULL)
            """),
        ("an order has all its lines, and they are delivered with it", """
            SELECT count(*) FROM orders
            LEFT JOIN (SELECT ol_w_id, ol_d_id, ol_o_id, count(*) AS placed, count(ol_delivery_d) AS sent FROM order_line GROUP BY 1, 2, 3) l
              ON ol_w_id = o_w_id AND ol_d_id = o_d_id AND ol_o_id = o_id
            WHERE o_ol_cnt IS DISTINCT FROM placed OR sent <> CASE WHEN o_carrier_id IS NULL THEN 0 ELSE placed END
            """),
        ("a customer's balance is the deliveries less the payments", """
            SELECT count(*) FROM customer
            LEFT JOIN (SELECT o_w_id, o_d_id, o_c_id, sum(ol_amount) AS delivered
                       FROM orders JOIN order_line ON ol_w_id = o_w_id AND ol_d_id = o_d_id AND ol_o_id = o_id
                       WHERE ol_delivery_d IS NOT NULL GROUP BY 1, 2, 3) d
              ON o_w_id = c_w_id AND o_d_id = c_d_id AND o_c_id = c_id
            WHERE c_balance + c_ytd_payment <> coalesce(delivered, 0)
            """),
        ("the stock has given out what was ordered", $"""
            SELECT abs((SELECT sum(s_ytd) FROM stock) - (SELECT coalesce(sum(ol_quantity), 0) FROM order_line WHERE ol_o_id > {Customers}))
            """),
    ];

    /// <summary>Each statement is a transaction of its own.</summary>
    public static IEnumerable<string> Load(int warehouses) =>
    [
        $"INSERT INTO item SELECT n, md5(n::text), 1 + n * 37 % 9900 / 100.0 FROM generate_series(1, {Items}) n",
        .. Enumerable.Range(1, warehouses).SelectMany(LoadWarehouse),
        "ANALYZE",
    ];

    private static string[] LoadWarehouse(int id) =>
    [
        $"INSERT INTO warehouse VALUES ({id}, 'warehouse {id}', 0.07, {10 * Customers * Districts})",
        $"INSERT INTO district SELECT {id}, d, 'district ' || d, 0.05, {10 * Customers}, {Customers + 1} FROM generate_series(1, {Districts}) d",
        $"INSERT INTO stock SELECT {id}, i_id, 10 + i_id % 91, 0, 0, repeat(i_name, 8) FROM item",
        $"""
        INSERT INTO customer SELECT {id}, d, c, md5(c::text), (c % {LastNames})::text, 0.1, -10, 10, 1, 0, repeat(md5(d::text), 12)
        FROM generate_series(1, {Districts}) d, generate_series(1, {Customers}) c
        """,
        $"INSERT INTO history SELECT {id}, c_d_id, c_id, now(), 10 FROM customer WHERE c_w_id = {id}",
        $"""
        INSERT INTO orders SELECT {id}, c_d_id, c_id, c_id, now(), CASE WHEN c_id <= {Customers * 7 / 10} THEN 1 END, 5 + c_id % 11
        FROM customer WHERE c_w_id = {id}
        """,
        $"INSERT INTO new_order SELECT {id}, o_d_id, o_id FROM orders WHERE o_w_id = {id} AND o_carrier_id IS NULL",
        $"""
        INSERT INTO order_line SELECT {id}, o_d_id, o_id, n, 1 + (o_id * 131 + n * 617) % {Items},
          CASE WHEN o_carrier_id = 1 THEN o_entry_d END, 5, CASE WHEN o_carrier_id = 1 THEN 0 ELSE n * 1.25 END
        FROM orders, generate_series(1, 15) n WHERE o_w_id = {id} AND n <= o_ol_cnt
        """,
    ];
}
