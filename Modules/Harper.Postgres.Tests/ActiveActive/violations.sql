-- Each script runs on two sites. Lines begin with when and where they run: before the partition, or during it at the office, the shop or
-- both. The other lines run at the office after the merge, and give their answer after an arrow. @ lists the violations of a table.
-- A line that begins with "scan" gives a table and a query, whose result must equal that on a copy without constraints and indexes.

# a unique column
before CREATE TABLE person (id int PRIMARY KEY, email text UNIQUE, n int); INSERT INTO person VALUES (1, 'one', 0), (2, NULL, 0)
office INSERT INTO person VALUES (3, 'ann', 0), (4, NULL, 0)
shop INSERT INTO person VALUES (5, 'ann', 0), (6, NULL, 0)
@person => person_email_key|UNIQUE|{email}|2; SELECT 1
SELECT rows FROM harper_constraint_violations WHERE table_name = 'person' => [{"n": 0, "id": 3, "email": "ann"}, {"n": 0, "id": 5, "email": "ann"}]; SELECT 1
SELECT id FROM person WHERE email = 'one' => 1; SELECT 1
SELECT id FROM person WHERE email = 'ann' => 3; 5; SELECT 2
SELECT id FROM person WHERE email = 'ann' ORDER BY id DESC LIMIT 1 => 5; SELECT 1
SELECT id FROM person WHERE email = 'ann' FOR UPDATE => 3; 5; SELECT 2
SELECT (SELECT id FROM person WHERE email = 'ann') => error 21000
SELECT (SELECT b.id FROM person b WHERE b.email = a.email) FROM person a => error 21000
DO $$ DECLARE i int; BEGIN SELECT id INTO STRICT i FROM person WHERE email = 'ann'; END $$ => error P0003
scan person SELECT a.id, b.id FROM person a JOIN person b USING (email) WHERE a.id = 3 ORDER BY 2
scan person SELECT a.id, b.id FROM person a LEFT JOIN person b ON b.email = 'ann' WHERE a.id = 1 ORDER BY 2
scan person SELECT id FROM person WHERE email IN (SELECT email FROM person) ORDER BY 1
scan person SELECT DISTINCT email FROM person ORDER BY 1
scan person SELECT count(*), count(DISTINCT email) FROM person WHERE email >= 'a'
UPDATE person SET n = n + 1 WHERE email = 'ann' => UPDATE 2
BEGIN; UPDATE person SET n = n + 1, email = 'ann' WHERE email = 'ann'; COMMIT => BEGIN; UPDATE 2; COMMIT
INSERT INTO person VALUES (7, 'ann', 0) => error 23505
INSERT INTO person VALUES (7, 'ann', 0) ON CONFLICT DO NOTHING => INSERT 0 0
INSERT INTO person VALUES (7, 'ann', 9) ON CONFLICT (email) DO UPDATE SET n = excluded.n RETURNING id => 3; INSERT 0 1
CREATE UNIQUE INDEX ON person (upper(email)) => error 23505
ALTER TABLE person SET (consistency = cluster) => error 23505
UPDATE person SET email = 'bea' WHERE id = 5 => UPDATE 1
@person => SELECT 0

# a composite primary key
before CREATE TABLE line (a int, b int, n int, PRIMARY KEY (a, b))
office INSERT INTO line VALUES (1, 1, 1), (2, 2, 5), (3, 3, 3)
shop INSERT INTO line VALUES (1, 1, 2), (2, 2, 5)
@line => line_pkey|PRIMARY KEY|{a,b}|2; line_pkey|PRIMARY KEY|{a,b}|2; SELECT 2
scan line SELECT * FROM line WHERE a = 1 AND b = 1 ORDER BY n
scan line SELECT a, b, count(*), sum(n) FROM line WHERE n > 0 GROUP BY a, b HAVING count(*) > 1 ORDER BY a
scan line SELECT to_jsonb(x), y.n FROM line x NATURAL JOIN line y ORDER BY 2
SELECT a, n FROM line GROUP BY a, b ORDER BY n => 1|1; 1|2; 3|3; 2|5; SELECT 4
SELECT (SELECT max(i) FROM generate_series(1, 9) i WHERE i < n) FROM line WHERE a = 3 GROUP BY a, b => 2; SELECT 1
SELECT a, rank() OVER (ORDER BY n) FROM line WHERE a > 1 GROUP BY a, b ORDER BY a => 2|2; 3|1; SELECT 2
BEGIN; DELETE FROM line WHERE a = 1 AND b = 1; ROLLBACK => BEGIN; DELETE 2; ROLLBACK
DELETE FROM line x USING line y WHERE x.ctid > y.ctid AND (x.a, x.b) = (y.a, y.b) AND x.a = 2 => DELETE 1
UPDATE line SET b = 9 WHERE ctid IN (SELECT rows -> 1 ->> 'ctid' FROM harper_constraint_violations WHERE table_name = 'line') => UPDATE 1
@line => SELECT 0

# partial and expression indexes
before CREATE TABLE login (id int PRIMARY KEY, name text, active bool, code int UNIQUE NULLS NOT DISTINCT)
before CREATE UNIQUE INDEX login_name ON login (lower(name)) WHERE active; INSERT INTO login VALUES (1, 'Ann', false, 1), (2, 'ANN', false, 2)
office UPDATE login SET active = true WHERE id = 1; INSERT INTO login VALUES (3, 'bo', false, NULL)
shop INSERT INTO login VALUES (4, 'ann', true, 4), (5, 'Bo', true, NULL)
@login => login_code_key|UNIQUE|{code}|2; login_name|UNIQUE|{name,active}|2; SELECT 2
scan login SELECT id FROM login WHERE lower(name) = 'ann' AND active ORDER BY 1
UPDATE login SET name = 'aNN' WHERE id = 1 => UPDATE 1
UPDATE login SET active = false, code = id WHERE id IN (1, 3) => UPDATE 2
@login => SELECT 0

# expressions that fail on a merged row
before CREATE TABLE ratio (id int PRIMARY KEY, a int, b int, c int, CONSTRAINT sane CHECK (1 / (a - b) < 9)); CREATE INDEX ON ratio ((7 / (a - b)))
before CREATE UNIQUE INDEX ratio_key ON ratio ((100 / (a - b))); CREATE UNIQUE INDEX ratio_part ON ratio (c) WHERE 9 / (a - b) > 0
before INSERT INTO ratio VALUES (1, 3, 1, 1), (2, 6, 1, 2)
office UPDATE ratio SET a = 2 WHERE id = 1
shop UPDATE ratio SET b = 2 WHERE id = 1
@ratio => ratio_key|UNIQUE|{a,b}|1; ratio_part|UNIQUE|{c,a,b}|1; sane|CHECK|{a,b}|1; SELECT 3
SELECT count(*) FROM ratio WHERE 7 / (a - b) = 1 => error 22012
INSERT INTO ratio VALUES (3, 9, 1, 1) => INSERT 0 1
BEGIN; DELETE FROM ratio WHERE id = 1; ROLLBACK => BEGIN; DELETE 1; ROLLBACK
UPDATE ratio SET a = 5, c = 5 WHERE id = 1 => UPDATE 1
SELECT id FROM ratio WHERE 7 / (a - b) = 2 => 1; SELECT 1
@ratio => SELECT 0

# a foreign key
before CREATE TABLE customer (id int PRIMARY KEY); CREATE TABLE sale (id int PRIMARY KEY, customer int REFERENCES customer ON DELETE CASCADE, n int)
before INSERT INTO customer VALUES (1), (2), (3), (4)
office DELETE FROM customer WHERE id IN (1, 2); INSERT INTO sale VALUES (3, 3), (4, 4)
shop INSERT INTO sale VALUES (1, 1), (2, 2), (5, NULL); UPDATE customer SET id = 9 WHERE id = 3
SELECT count(*), min(detail) FROM harper_constraint_violations WHERE table_name = 'sale' => 3|The key is not present in table "customer"; SELECT 1
SELECT s.id FROM sale s JOIN customer c ON c.id = s.customer => 4; SELECT 1
UPDATE sale SET n = 1, customer = 1 WHERE id = 1 => UPDATE 1
INSERT INTO customer VALUES (1); DELETE FROM sale WHERE id = 2 => INSERT 0 1; DELETE 1
@sale => sale_customer_fkey|FOREIGN KEY|{customer}|1; SELECT 1
UPDATE sale SET customer = 9 WHERE id = 3 => UPDATE 1
@sale => SELECT 0

# duplicate parents
before CREATE TABLE team (id int PRIMARY KEY, code text UNIQUE); CREATE TABLE coach (team text REFERENCES team (code) ON DELETE RESTRICT)
before CREATE TABLE player (id int PRIMARY KEY, team text REFERENCES team (code) ON DELETE CASCADE ON UPDATE CASCADE)
office INSERT INTO team VALUES (1, 'a'), (2, 'b'), (3, 'c'); INSERT INTO player VALUES (1, 'a'), (2, 'b'), (3, 'c'); INSERT INTO coach VALUES ('a')
shop INSERT INTO team VALUES (4, 'a'), (5, 'b'), (6, 'c')
DELETE FROM team WHERE code = 'a' => error 23503
DELETE FROM team WHERE id = 1 => DELETE 1
UPDATE team SET code = 'x' WHERE id = 2 => UPDATE 1
DELETE FROM team WHERE code = 'c' => DELETE 2
SELECT * FROM player ORDER BY id => 1|a; 2|b; SELECT 2
UPDATE team SET code = 'y' WHERE id = 5 => UPDATE 1
SELECT * FROM player ORDER BY id => 1|a; 2|y; SELECT 2
@team => SELECT 0

# sums
before CREATE TABLE item (id int PRIMARY KEY, stock int CHECK (stock >= 0), s smallint, i int, big bigint, price numeric(4,2), wide numeric(20,2))
before CREATE INDEX ON item (s); CREATE INDEX ON item (big); CREATE INDEX ON item (price); CREATE INDEX ON item (wide)
before INSERT INTO item VALUES (1, 1, 0, 0, 0, 0, 0), (2, 0, 32767, -2147483648, 9223372036854775807, 99.99, 999999999999999999.99)
both UPDATE item SET stock = stock - 1, s = s + 20000, i = i - 2000000000, big = big + 5000000000000000000 WHERE id = 1
both UPDATE item SET price = price + 60, wide = wide + 6e17 WHERE id = 1
@item => item_stock_check|CHECK|{stock}|1; null|RANGE|{big}|1; null|RANGE|{i}|1; null|RANGE|{price}|1; null|RANGE|{s}|1; null|RANGE|{wide}|1; SELECT 6
SELECT DISTINCT rows -> 0 ->> 'big' FROM harper_constraint_violations WHERE table_name = 'item' => 10000000000000000000; SELECT 1
SELECT id FROM item WHERE stock < 0 AND s > 32767 AND i < -2147483648 => 1; SELECT 1
SELECT count(*) FROM item WHERE big > 9223372036854775807 => 1; SELECT 1
SELECT id FROM item WHERE price >= 100 UNION ALL SELECT id FROM item WHERE wide = 12e17 UNION ALL SELECT id FROM item WHERE s = 40000 => 1; 1; 1; SELECT 3
SELECT id FROM item ORDER BY big DESC LIMIT 1 => 1; SELECT 1
SELECT sum(s), sum(i), sum(big), max(price), max(wide) FROM item => 72767|-6147483648|19223372036854775807|120.00|1200000000000000000.00; SELECT 1
UPDATE item SET stock = stock + 1, s = s - 10000, i = 0, big = 5, price = price - 30, wide = 1 WHERE id = 1 => UPDATE 1
@item => SELECT 0

# constraints that were added during the partition
before CREATE TABLE part (id int PRIMARY KEY, n int, code text, owner int); CREATE INDEX ON part (n); CREATE INDEX ON part (owner, n DESC)
before CREATE INDEX ON part (code, n); INSERT INTO part SELECT i, i, 'c' || i, 1 FROM generate_series(1, 2500) i
office ALTER TABLE part ALTER n SET NOT NULL, ADD UNIQUE (code), ADD CHECK (n > 0), ADD FOREIGN KEY (owner) REFERENCES part
office ALTER TABLE part ADD kind int NOT NULL DEFAULT 1, ADD CHECK (id < 9) NOT VALID; ALTER TABLE part RENAME code TO label
shop INSERT INTO part VALUES (3001, NULL, 'c1', 1), (3002, -1, 'x', 9999)
@part => part_code_key|UNIQUE|{label}|2; part_n_check|CHECK|{n}|1; part_owner_fkey|FOREIGN KEY|{owner}|1; null|NOT NULL|{n}|1; SELECT 4
scan part SELECT id FROM part WHERE n IS NULL
scan part SELECT count(*), count(n), min(n), max(n) FROM part
scan part SELECT count(*) FROM part WHERE n IS NOT NULL
scan part SELECT id FROM part ORDER BY n DESC LIMIT 2
scan part SELECT id FROM part ORDER BY n LIMIT 2
scan part SELECT id FROM part ORDER BY n LIMIT 3 OFFSET 2500
scan part SELECT id FROM part WHERE owner = 1 ORDER BY n DESC NULLS LAST LIMIT 2
scan part SELECT id FROM part ORDER BY label, n LIMIT 2
scan part SELECT count(*) FROM part WHERE id NOT IN (SELECT n FROM part)
DELETE FROM part WHERE id > 3000 => DELETE 2
@part => SELECT 0

# a primary key of one column
before CREATE TABLE seat (id int PRIMARY KEY, guest text)
office INSERT INTO seat VALUES (1, 'Ann'), (2, 'Cy')
shop INSERT INTO seat VALUES (1, 'Bo'), (2, 'Cy')
SELECT * FROM seat ORDER BY id => 1|Bo; 2|Cy; SELECT 2
SELECT key, lost_operation, lost_values, won_values ->> 'guest' FROM harper_conflicts WHERE table_name = 'seat' => {"id": 1}|INSERT|{"id": 1, "guest": "Ann"}|Bo; SELECT 1
