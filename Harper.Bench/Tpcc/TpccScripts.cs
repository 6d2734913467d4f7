using static Harper.Bench.Tpcc.TpccDatabase;

namespace Harper.Bench.Tpcc;

/// <summary>
/// The five transactions as pgbench scripts, whose scale is the number of warehouses. Keys are uniform, there are no think times,
/// and each transaction stays within one warehouse.
/// </summary>
internal static class TpccScripts
{
    private const int MostLines = 15;

    public static (string Name, int Weight, string Text)[] All =>
    [
        ("new-order", 45, NewOrder),
        ("payment", 43, Payment),
        ("order-status", 4, OrderStatus),
        ("delivery", 4, Delivery),
        ("stock-level", 4, StockLevel),
    ];

    private static string Begin => $"""
        \set w random(1, :scale)
        \set d random(1, {Districts})
        \set c random(1, {Customers})
        BEGIN;
        """;

    private static string FindCustomer => $"""
        \if random(1, 100) <= 60
        \set surname :c % {LastNames}
        SELECT c_id AS c FROM customer WHERE c_w_id = :w AND c_d_id = :d AND c_last = CAST(:surname AS text)
          ORDER BY c_first LIMIT 1 OFFSET 1 \gset
        \endif
        """;

    private static string NewOrder => $"""
        {Begin}
        \set lines random(5, {MostLines})
        SELECT c_discount, c_last, w_tax FROM customer, warehouse WHERE w_id = :w AND c_w_id = w_id AND c_d_id = :d AND c_id = :c;
        UPDATE district SET d_next_o_id = d_next_o_id + 1 WHERE d_w_id = :w AND d_id = :d RETURNING d_next_o_id - 1 AS o, d_tax \gset
        INSERT INTO orders VALUES (:w, :d, :o, :c, now(), NULL, :lines);
        INSERT INTO new_order VALUES (:w, :d, :o);
        {Repeat(MostLines, OrderLine)}
        \if random(1, 100) = 1
        ROLLBACK;
        \else
        COMMIT;
        \endif
        """;

    private static string Payment => $"""
        {Begin}
        \set amount random(1, 5000)
        UPDATE warehouse SET w_ytd = w_ytd + :amount WHERE w_id = :w RETURNING w_name;
        UPDATE district SET d_ytd = d_ytd + :amount WHERE d_w_id = :w AND d_id = :d RETURNING d_name;
        {FindCustomer}
        UPDATE customer SET c_balance = c_balance - :amount, c_ytd_payment = c_ytd_payment + :amount, c_payment_cnt = c_payment_cnt + 1
          WHERE c_w_id = :w AND c_d_id = :d AND c_id = :c RETURNING c_first, c_last, c_balance;
        INSERT INTO history VALUES (:w, :d, :c, now(), :amount);
        COMMIT;
        """;

    private static string OrderStatus => $"""
        {Begin}
        {FindCustomer}
        SELECT c_first, c_last, c_balance FROM customer WHERE c_w_id = :w AND c_d_id = :d AND c_id = :c;
        SELECT o_id AS o, o_entry_d FROM orders WHERE o_w_id = :w AND o_d_id = :d AND o_c_id = :c ORDER BY o_id DESC LIMIT 1 \gset
        SELECT ol_i_id, ol_quantity, ol_amount, ol_delivery_d FROM order_line WHERE ol_w_id = :w AND ol_d_id = :d AND ol_o_id = :o;
        COMMIT;
        """;

    private static string Delivery => $"""
        {Begin}
        \set carrier random(1, 10)
        {Repeat(Districts, DeliverOldestOrder)}
        COMMIT;
        """;

    private static string StockLevel => $"""
        {Begin}
        \set threshold random(10, 20)
        SELECT d_next_o_id - 20 AS since FROM district WHERE d_w_id = :w AND d_id = :d \gset
        SELECT count(DISTINCT s_i_id) FROM order_line JOIN stock ON s_w_id = ol_w_id AND s_i_id = ol_i_id
          WHERE ol_w_id = :w AND ol_d_id = :d AND ol_o_id >= :since AND s_quantity < :threshold;
        COMMIT;
        """;

    /// <summary>An order's items ascend, so that two orders cannot deadlock.</summary>
    private static string OrderLine(int line) => $"""
        \if {line} <= :lines
        \set i {line - 1} * ({Items} / :lines) + random(1, {Items} / :lines)
        \set quantity random(1, 10)
        SELECT i_name, i_price * :quantity AS amount FROM item WHERE i_id = :i \gset
        UPDATE stock SET s_quantity = s_quantity - :quantity + CASE WHEN s_quantity - :quantity < 10 THEN 91 ELSE 0 END,
          s_ytd = s_ytd + :quantity, s_order_cnt = s_order_cnt + 1 WHERE s_w_id = :w AND s_i_id = :i RETURNING s_data;
        INSERT INTO order_line VALUES (:w, :d, :o, {line}, :i, NULL, :quantity, :amount);
        \endif
        """;

    private static string DeliverOldestOrder(int district) => $"""
        \set d {district}
        \set o 0
        SELECT no_o_id AS o FROM new_order WHERE no_w_id = :w AND no_d_id = :d ORDER BY no_o_id LIMIT 1 FOR UPDATE SKIP LOCKED \aset
        \if :o > 0
        DELETE FROM new_order WHERE no_w_id = :w AND no_d_id = :d AND no_o_id = :o;
        UPDATE orders SET o_carrier_id = :carrier WHERE o_w_id = :w AND o_d_id = :d AND o_id = :o RETURNING o_c_id AS c \gset
        UPDATE order_line SET ol_delivery_d = now() WHERE ol_w_id = :w AND ol_d_id = :d AND ol_o_id = :o;
        SELECT sum(ol_amount) AS total FROM order_line WHERE ol_w_id = :w AND ol_d_id = :d AND ol_o_id = :o \gset
        UPDATE customer SET c_balance = c_balance + :total, c_delivery_cnt = c_delivery_cnt + 1
          WHERE c_w_id = :w AND c_d_id = :d AND c_id = :c;
        \endif
        """;

    private static string Repeat(int times, Func<int, string> part) => string.Join('\n', Enumerable.Range(1, times).Select(part));
}
