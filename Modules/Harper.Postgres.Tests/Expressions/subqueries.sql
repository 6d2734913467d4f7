CREATE TABLE part (id int PRIMARY KEY, k int, doc jsonb, price numeric); CREATE TABLE pick (id int)
INSERT INTO part VALUES (1, 30, '{"a": 1}', 1.5), (2, 20, '{"a": 1}', 1.5), (3, 0, '{"a": 2}', 3); INSERT INTO pick VALUES (1), (2), (9)
CREATE VIEW share AS SELECT id, k, 60 / k AS r FROM part; CREATE VIEW twice AS SELECT id, r * 2 AS r FROM share
-- A column is evaluated only where it is used.
SELECT r FROM share JOIN pick USING (id) ORDER BY 1
SELECT id, r FROM pick LEFT JOIN twice USING (id) ORDER BY 1
SELECT id, (SELECT r FROM share WHERE share.id = pick.id) FROM pick ORDER BY 1
SELECT CASE WHEN k <> 0 THEN r END FROM share ORDER BY id
SELECT sum(r) FROM share WHERE id IN (SELECT id FROM pick)
WITH s AS (SELECT id, 60 / k r FROM part) SELECT r FROM s JOIN pick USING (id) ORDER BY 1
SELECT r FROM (SELECT 60 / k r FROM part WHERE k <> 0) x WHERE r > 2
SELECT id, r FROM pick FULL JOIN (SELECT id, coalesce(k + 1, 7) r FROM part) x USING (id) ORDER BY 1
SELECT r FROM share ORDER BY 1
SELECT id FROM (SELECT id, (SELECT p.id FROM pick p WHERE p.id >= part.id) many FROM part) x ORDER BY 1
-- Subqueries read grouped columns.
SELECT doc, (SELECT count(*) FROM part i WHERE i.doc = o.doc) FROM part o GROUP BY doc ORDER BY 2
SELECT price FROM part o GROUP BY price HAVING EXISTS (SELECT FROM pick WHERE id = o.price * 3)
SELECT h, (SELECT count(*) FROM pick WHERE id > h) FROM (SELECT id / 2 h FROM part) x GROUP BY h ORDER BY 1
SELECT (SELECT o.doc) FROM part o GROUP BY price
SELECT 5 FROM part WHERE 60 / k = 2 HAVING 3 > 2
SELECT v.* FROM pick, LATERAL (VALUES (pick.*, 4)) v ORDER BY 1
SELECT count(*) FROM (SELECT UNION ALL SELECT) x
UPDATE part SET (k, price) = (SELECT id * 2, id + 0.5 FROM pick WHERE pick.id = part.id), doc = NULL
SELECT * FROM part ORDER BY id
CREATE SEQUENCE drawn; UPDATE part SET (k, price) = (SELECT n, n FROM (SELECT nextval('drawn') + 0 * part.id n) x)
SELECT k, price FROM part ORDER BY k
UPDATE part SET (k, price) = (SELECT id, id FROM pick)
UPDATE part SET (k, price) = (SELECT 1)
WITH w (a, b) AS (SELECT 3) TABLE w
SELECT 1 WINDOW a AS (), a AS ()
SELECT count(*) OVER (GROUPS 2 PRECEDING) FROM pick
