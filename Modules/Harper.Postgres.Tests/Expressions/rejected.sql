CREATE TABLE node (id int PRIMARY KEY, up int, price numeric); INSERT INTO node VALUES (1, NULL, 1), (2, 1, 2)
WITH RECURSIVE r(id) AS (SELECT 1 UNION SELECT node.id FROM node LEFT JOIN r ON up = r.id) TABLE r
WITH RECURSIVE r(id) AS (SELECT 1 UNION SELECT node.id FROM r FULL JOIN node ON up = r.id) TABLE r
WITH RECURSIVE r(id) AS (SELECT 1 UNION SELECT node.id FROM r LEFT JOIN node ON up = r.id) SELECT r.id FROM node LEFT JOIN r USING (id) ORDER BY 1
SELECT ('[7, 8]'::jsonb)[price] FROM node
SELECT ('[7, 8]'::jsonb)[id], ('{"a": 1}'::jsonb)['a'] FROM node ORDER BY id
ANALYZE node (up, nope)
ANALYZE node (up)
CREATE TABLE old (n int) WITH (oids = true)
CREATE TABLE old (n int) WITH (oids = false)
-- A constraint and its index each have a comment.
COMMENT ON CONSTRAINT node_pkey ON node IS 'rule'; COMMENT ON INDEX node_pkey IS 'tree'
CREATE UNIQUE INDEX one_up ON node (up); COMMENT ON INDEX one_up IS 'early'; ALTER TABLE node ADD UNIQUE USING INDEX one_up
SELECT obj_description(oid, 'pg_constraint'), obj_description(conindid, 'pg_class') FROM pg_constraint WHERE conrelid = 'node'::regclass ORDER BY conname
-- A view depends on the primary key that lets it select an ungrouped column.
CREATE VIEW keyed AS SELECT id, price FROM node GROUP BY id; CREATE VIEW summed AS SELECT id, avg(price), array_agg(up ORDER BY price) FILTER (WHERE up > 0) FROM node GROUP BY id
SELECT pg_get_ruledef(oid) LIKE 'CREATE RULE "_RETURN" AS%ON SELECT TO %keyed DO INSTEAD%SELECT%' FROM pg_rewrite WHERE ev_class = 'keyed'::regclass
ALTER TABLE node DROP CONSTRAINT node_pkey
DROP VIEW keyed; ALTER TABLE node DROP CONSTRAINT node_pkey
