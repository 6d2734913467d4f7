CREATE TABLE team (id int PRIMARY KEY, k int); CREATE TABLE member (team int, name text, pay numeric); CREATE TABLE pick (id int)
INSERT INTO team SELECT n, n % 40 FROM generate_series(1, 60) n; INSERT INTO pick VALUES (1), (2), (99)
INSERT INTO member SELECT id, 'm' || id, id * 1.5 FROM team; INSERT INTO member VALUES (40, 'second', 0)
CREATE VIEW lead AS SELECT id, k, (SELECT name FROM member WHERE team = t.id) AS name, (SELECT sum(60 / pay) FROM member WHERE team = t.id) AS r, (SELECT count(*) FROM member WHERE team = t.id) / k AS q FROM team t
-- A column with a subquery fails only for a row that uses it.
SELECT * FROM lead WHERE k <> 0 ORDER BY id
SELECT * FROM lead JOIN pick USING (id) ORDER BY id
SELECT * FROM pick LEFT JOIN lead ON lead.id = pick.id AND k > 0 ORDER BY pick.id
SELECT max(CASE WHEN k > 0 THEN name END), sum(r) FILTER (WHERE k > 0) FROM lead
SELECT q, count(*), (SELECT count(*) FROM pick WHERE id > q) FROM lead WHERE k > 0 GROUP BY q ORDER BY q
SELECT DISTINCT q FROM (SELECT id, q + 1 AS q FROM lead) x WHERE id IN (SELECT id FROM pick) ORDER BY 1
SELECT to_jsonb(lead) FROM lead ORDER BY id LIMIT 2
SELECT id, (SELECT name FROM lead WHERE lead.id = pick.id) FROM pick ORDER BY 1
SELECT m.team FROM member m JOIN (SELECT * FROM lead WHERE id < 3) x USING (name) ORDER BY 1
UPDATE pick SET id = pick.id + 0 * q FROM lead WHERE lead.id = pick.id
SELECT count(name) FROM lead
SELECT r FROM lead WHERE id = 40
SELECT count(*) FROM lead WHERE q > 0
SELECT n FROM (SELECT id, (SELECT name FROM member WHERE team = t.id) n FROM team t ORDER BY k, id) x WHERE id < 3 ORDER BY 1
SELECT n FROM (SELECT id, name n FROM lead ORDER BY k, id) x WHERE id < 3 ORDER BY 1
SELECT n FROM (SELECT k, count(*) + (SELECT 60 / k) n FROM team GROUP BY k) x WHERE k = 3
SELECT count(*) FROM (SELECT count(*) + (SELECT 1) FROM team) x
SELECT n FROM (SELECT id, (SELECT name FROM member WHERE team = t.id) n FROM team t UNION ALL SELECT 0, 'none') x WHERE id < 3 ORDER BY 1
SELECT n FROM (SELECT id, 60 / k n FROM team UNION ALL SELECT 0, 0) x WHERE id < 3 ORDER BY 1
SELECT n FROM (SELECT (SELECT -k) n FROM team ORDER BY 1 LIMIT 2) x
SELECT count(n) FROM (SELECT (SELECT 1.0) n UNION SELECT 1.00) x
SELECT a, b FROM (SELECT ARRAY(SELECT name FROM member WHERE team = 40 ORDER BY 1) a, (SELECT NULL::int) b) x
SELECT CASE WHEN id > 100 THEN (SELECT sum(60 / k) FROM team) END FROM pick
SELECT count(*) FROM pick WHERE id IN (SELECT 60 / k FROM team)
SELECT count(*) FROM team WHERE id = (SELECT min(60 / k) FROM team)
-- The same holds beside a volatile call, and for an expression that is too large to copy.
SELECT r FROM (SELECT id FROM pick WHERE random() < 2) p JOIN (SELECT id, 60 / k r FROM team) x USING (id) ORDER BY 1
SELECT r FROM pick JOIN (SELECT id, 60 / k + k + k + k + k + k + k + k + k + k + k + k + k + k + k + k + k + k + k + k + k + k + k + k + k + k + k + k + k + k + k + k + k + k + k + k + k + k + k + k + k + k + k + k + k + k + k + k + k + k + k + k + k + k + k + k r FROM team) x USING (id) ORDER BY 1
SELECT r FROM (SELECT id, 60 / k r FROM team) x JOIN pg_class ON relname = 'team' AND relnatts = id
