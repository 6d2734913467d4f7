namespace Harper.Bench.Joins;

/// <summary>Twenty queries in the forms that Django, EF Core, Prisma, Drizzle and Hasura give to relations, counts and pages.</summary>
internal static class ShopQueries
{
    public static string[] All =>
    [
        // Django: annotations by sub-selects, exclusions, and the first rows of each parent.
        """
        SELECT c.id, c.email, (SELECT u0.created FROM purchase u0 WHERE u0.customer_id = c.id ORDER BY u0.created DESC LIMIT 1) AS latest FROM customer c
          WHERE c.active ORDER BY c.joined DESC, c.id LIMIT 50
        """,
        """
        SELECT count(*) FROM customer c WHERE NOT EXISTS (SELECT 1 AS a FROM purchase u0 WHERE u0.customer_id = c.id
          AND u0.created >= '2024-09-01T00:00:00+00:00'::timestamptz LIMIT 1)
        """,
        "SELECT p.id, p.title FROM product p WHERE NOT (p.id IN (SELECT u0.product_id FROM review u0 WHERE u0.stars <= 2)) ORDER BY p.title LIMIT 25",
        """
        SELECT p.id, coalesce((SELECT sum(u0.quantity * u0.price) FROM item u0 WHERE u0.product_id = p.id GROUP BY u0.product_id), 0) AS sold FROM product p
          WHERE p.category_id = 12 ORDER BY 2 DESC, 1 LIMIT 10
        """,
        """
        SELECT * FROM (SELECT r.id, r.product_id, r.stars, row_number() OVER (PARTITION BY r.product_id ORDER BY r.created DESC) AS qual0 FROM review r
          WHERE r.product_id IN (10, 20, 30, 40, 50, 60, 70, 80, 90, 100)) qualify WHERE qual0 <= 3 ORDER BY product_id, qual0
        """,
        "SELECT DISTINCT ON (o.customer_id) o.customer_id, o.id, o.total FROM purchase o WHERE o.state = 'open' ORDER BY o.customer_id, o.created DESC",
        """
        SELECT count(*) FROM product p WHERE upper(p.title::text) LIKE upper('%red lamp%') OR EXISTS (SELECT 1 FROM review u0 JOIN customer u1
          ON u1.id = u0.customer_id WHERE u0.product_id = p.id AND upper(u1.email::text) LIKE upper('user12%'))
        """,

        // EF Core: counts, Any and All, a page with its includes, and the first of each group.
        """
        SELECT c.id, c.name, (SELECT count(*)::int FROM purchase o WHERE c.id = o.customer_id) AS n,
          (SELECT coalesce(sum(o0.total), 0.0) FROM purchase o0 WHERE c.id = o0.customer_id) AS spent FROM customer c ORDER BY c.email LIMIT 20 OFFSET 200
        """,
        """
        SELECT count(*) FROM purchase o WHERE o.state = 'paid' AND NOT EXISTS (SELECT 1 FROM item i JOIN product p ON i.product_id = p.id
          WHERE o.id = i.purchase_id AND p.stock < i.quantity)
        """,
        """
        SELECT t.id, t.total, s.id, s.title FROM (SELECT o.id, o.total, o.created FROM purchase o ORDER BY o.created DESC LIMIT 20 OFFSET 40) t
          LEFT JOIN (SELECT i.id, i.purchase_id, p.title FROM item i JOIN product p ON i.product_id = p.id) s ON t.id = s.purchase_id
          ORDER BY t.created DESC, t.id, s.id
        """,
        """
        SELECT c.id, t.id, t.total FROM customer c LEFT JOIN (SELECT * FROM (SELECT o.id, o.total, o.customer_id, row_number() OVER (PARTITION BY o.customer_id
          ORDER BY o.created DESC) AS place FROM purchase o) r WHERE r.place <= 1) t ON c.id = t.customer_id WHERE c.id BETWEEN 500 AND 600 ORDER BY c.id
        """,
        """
        SELECT p.id, p.price FROM product p WHERE p.price > 3 * (SELECT avg(q.price) FROM product q WHERE q.category_id = p.category_id)
          ORDER BY (SELECT avg(r.stars::float8) FROM review r WHERE r.product_id = p.id) DESC NULLS LAST, p.id LIMIT 10
        """,

        // Prisma: relations as lateral JSON, counts as joined groups, and filters on relations.
        """
        SELECT t1.id, t1.email, purchases.data FROM customer t1 LEFT JOIN LATERAL (SELECT coalesce(jsonb_agg(data), '[]') AS data FROM (SELECT t4.data
          FROM (SELECT jsonb_build_object('id', t3.id, 'total', t3.total, 'state', t3.state) AS data, t3.id FROM (SELECT t2.* FROM purchase t2
          WHERE t1.id = t2.customer_id) t3) t4 ORDER BY t4.id DESC LIMIT 5) t5) purchases ON true WHERE t1.active ORDER BY t1.id LIMIT 50 OFFSET 1000
        """,
        """
        SELECT p.id, p.title, coalesce(a.n, 0) FROM product p LEFT JOIN (SELECT product_id, count(*) AS n FROM review WHERE 1 = 1 GROUP BY product_id) a
          ON p.id = a.product_id ORDER BY coalesce(a.n, 0) DESC, p.id LIMIT 20
        """,
        """
        SELECT c.id, c.email FROM customer c WHERE c.id IN (SELECT t1.customer_id FROM purchase t1 WHERE t1.total > 480 AND t1.customer_id IS NOT NULL)
          AND c.id NOT IN (SELECT t2.customer_id FROM review t2 WHERE t2.stars = 1 AND t2.customer_id IS NOT NULL) ORDER BY c.id LIMIT 100
        """,

        // Drizzle: lateral lists within lateral lists.
        """
        SELECT o.id, o.total, items.data FROM purchase o LEFT JOIN LATERAL (SELECT coalesce(json_agg(json_build_array(i.id, i.quantity, product.data)
          ORDER BY i.id), '[]'::json) AS data FROM item i LEFT JOIN LATERAL (SELECT json_build_array(p.id, p.title) AS data FROM (SELECT * FROM product p
          WHERE p.id = i.product_id LIMIT 1) p) product ON true WHERE i.purchase_id = o.id) items ON true ORDER BY o.created DESC LIMIT 50
        """,
        """
        SELECT p.id, reviews.data FROM product p LEFT JOIN LATERAL (SELECT coalesce(json_agg(json_build_array(r.id, r.stars, r.body) ORDER BY r.created DESC),
          '[]'::json) AS data FROM (SELECT *, row_number() OVER (ORDER BY r.created DESC) FROM review r WHERE r.product_id = p.id ORDER BY r.created DESC
          LIMIT 3) r) reviews ON true WHERE p.category_id = 5 ORDER BY p.id
        """,

        // Hasura: the whole answer as one JSON value.
        """
        SELECT coalesce(json_agg(root), '[]') FROM (SELECT row_to_json((SELECT e FROM (SELECT base.id, base.email, ar.purchases) e)) AS root
          FROM (SELECT * FROM customer WHERE id > 2000 ORDER BY id LIMIT 50) base LEFT JOIN LATERAL (SELECT coalesce(json_agg(purchases ORDER BY id), '[]')
          AS purchases FROM (SELECT b.id, row_to_json((SELECT e FROM (SELECT b.id, b.total, n.items) e)) AS purchases FROM (SELECT * FROM purchase
          WHERE base.id = customer_id) b LEFT JOIN LATERAL (SELECT json_build_object('count', count(*)) AS items FROM (SELECT 1 FROM (SELECT * FROM item
          WHERE b.id = purchase_id) i) j) n ON true) x) ar ON true ORDER BY base.id) roots
        """,
        """
        SELECT count(*) FROM customer c WHERE EXISTS (SELECT 1 FROM purchase o WHERE o.customer_id = c.id AND EXISTS (SELECT 1 FROM item i
          WHERE i.purchase_id = o.id AND EXISTS (SELECT 1 FROM product p WHERE p.id = i.product_id AND p.title ILIKE '%broken kettle%')))
        """,
        """
        SELECT k.id, k.name, ARRAY(SELECT p.title FROM product p WHERE p.category_id = k.id ORDER BY p.price DESC, p.id LIMIT 3),
          (SELECT count(*) FROM category sub WHERE sub.parent_id = k.id) FROM category k ORDER BY k.id
        """,
    ];
}
