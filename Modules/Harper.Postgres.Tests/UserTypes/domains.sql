CREATE DOMAIN positive AS int CHECK (VALUE > 0); CREATE DOMAIN small positive DEFAULT 7 CONSTRAINT below CHECK (VALUE < 10)
CREATE DOMAIN code AS varchar(3) NOT NULL DEFAULT 'abc' CHECK (VALUE ~ '^[a-z]+$'); CREATE DOMAIN few AS int[] CHECK (cardinality(VALUE) < 3)
CREATE TYPE mood AS ENUM ('sad', 'glad'); CREATE DOMAIN good AS mood CHECK (VALUE <> 'sad'::mood); CREATE TYPE holder AS (n positive, c code)
CREATE DOMAIN bad AS int CHECK (other > 0)
CREATE DOMAIN bad AS int UNIQUE
CREATE DOMAIN bad AS int DEFAULT 'x'
CREATE DOMAIN small AS int
SELECT 1::positive, '2'::small + 1, NULL::positive, 'abcd'::code, pg_typeof(1::small), pg_typeof(1::small + 1), (ARRAY[1, 2]::few)[2]
SELECT 0::small
SELECT 10::small
SELECT NULL::code
SELECT 'a'::code(2)
SELECT ARRAY[1, 0]::positive[]
SELECT '{1,2,3}'::few
SELECT '(1,)'::holder
SELECT ROW(0, 'a')::holder
SELECT json_populate_record(NULL::holder, '{"n": 1}')
SELECT n::positive FROM generate_series(2, 0, -1) n
PREPARE twice (positive) AS SELECT $1 * 2
EXECUTE twice (2)
EXECUTE twice (0)
CREATE TABLE item (id positive PRIMARY KEY, value small, c code, none small DEFAULT NULL, f few, g good)
INSERT INTO item (id) VALUES (1) RETURNING *, pg_typeof(value)
INSERT INTO item VALUES (2, DEFAULT, 'x', 3, '{1}', 'glad') RETURNING item
INSERT INTO item (id) VALUES (0)
INSERT INTO item (id, c) VALUES (3, NULL)
INSERT INTO item (id, c) VALUES (3, 'long')
INSERT INTO item (id, g) VALUES (3, 'sad')
UPDATE item SET value = value + 3
UPDATE item SET f = f || ARRAY[1, 2]
INSERT INTO item (id) VALUES (1) ON CONFLICT (id) DO UPDATE SET c = 'A'
CREATE TABLE child (id int REFERENCES item); INSERT INTO child VALUES (1)
ALTER TABLE child ADD COLUMN s small; TABLE child
ALTER TABLE child ADD COLUMN c code DEFAULT NULL
ALTER DOMAIN positive ADD CONSTRAINT tiny CHECK (VALUE < 5)
ALTER DOMAIN positive ADD CONSTRAINT tiny CHECK (VALUE < 5) NOT VALID
INSERT INTO child VALUES (1, 6)
ALTER DOMAIN positive VALIDATE CONSTRAINT tiny
ALTER DOMAIN positive RENAME CONSTRAINT tiny TO low; ALTER DOMAIN positive DROP CONSTRAINT low; ALTER DOMAIN positive DROP CONSTRAINT IF EXISTS low
ALTER TABLE child DROP CONSTRAINT below
ALTER DOMAIN small SET NOT NULL
ALTER DOMAIN small SET DEFAULT 8; INSERT INTO child VALUES (2) RETURNING *
ALTER DOMAIN code DROP DEFAULT; INSERT INTO item (id) VALUES (3)
BEGIN; ALTER DOMAIN code DROP NOT NULL; INSERT INTO item (id, c) VALUES (3, NULL); ROLLBACK
ALTER DOMAIN small RENAME TO digit; ALTER TABLE item RENAME value TO amount; ALTER TYPE mood RENAME TO feeling
UPDATE item SET amount = 10
ALTER TABLE child ALTER s TYPE int; INSERT INTO child VALUES (1, 50), (1, DEFAULT) RETURNING *
ALTER TABLE child ALTER s TYPE digit
ALTER TABLE child ALTER s TYPE positive; INSERT INTO child VALUES (1, 0)
CREATE TABLE nested (ns positive[], h holder, hs holder[]); INSERT INTO nested VALUES ('{1,NULL}', (1, 'a'), NULL)
INSERT INTO nested (ns) VALUES ('{1,0}')
UPDATE nested SET h.n = 0
CREATE TABLE copied AS SELECT id, amount, amount::int AS plain FROM item; CREATE TABLE alike (LIKE item INCLUDING ALL)
UPDATE copied SET plain = 0
UPDATE copied SET amount = 0
INSERT INTO alike (id) VALUES (0)
CREATE VIEW amounts AS SELECT id, 5::digit AS five FROM item
DROP DOMAIN positive
DROP DOMAIN holder
DROP DOMAIN IF EXISTS missing
BEGIN; DROP DOMAIN positive CASCADE; SELECT * FROM item ORDER BY c; TABLE nested; ROLLBACK
COMMENT ON DOMAIN digit IS 'a domain'; COMMENT ON CONSTRAINT below ON DOMAIN digit IS 'a check'; ALTER DOMAIN digit OWNER TO admin
SELECT typname, typtype, typcategory, format_type(typbasetype, typtypmod), typnotnull, typdefault FROM pg_type WHERE typname IN ('code', 'digit', 'few') ORDER BY 1
SELECT conname, pg_get_constraintdef(oid) FROM pg_constraint WHERE contypid = 'code'::regtype OR conrelid = 'item'::regclass ORDER BY 1
SELECT column_name, data_type, domain_name, udt_name, is_nullable, column_default FROM information_schema.columns WHERE table_name = 'item' AND column_name IN ('id', 'c', 'f') ORDER BY 1
SELECT domain_name, data_type, character_maximum_length, domain_default, udt_name FROM information_schema.domains WHERE domain_schema = 'public' ORDER BY 1
CREATE SEQUENCE counter
!CREATE DOMAIN counted AS int DEFAULT nextval('counter')
CREATE FUNCTION is_even(int) RETURNS bool IMMUTABLE LANGUAGE sql AS 'SELECT $1 % 2 = 0'; CREATE DOMAIN even AS int CHECK (is_even(VALUE))
CREATE FUNCTION half(even) RETURNS even LANGUAGE sql AS 'SELECT $1 / 2'; CREATE TABLE evens (n even, ns even[]); INSERT INTO evens VALUES (half(4), '{2}')
SELECT half(5)
SELECT half(6)
INSERT INTO evens VALUES (1)
INSERT INTO evens VALUES (2, '{{2},{1}}')
ALTER DOMAIN even RENAME TO paired; SELECT half(8)
DROP FUNCTION is_even
BEGIN; DROP FUNCTION is_even CASCADE; INSERT INTO evens VALUES (1); ROLLBACK
BEGIN; DROP DOMAIN paired CASCADE; SELECT count(*) FROM pg_proc WHERE proname = 'half'; ROLLBACK
DO 'DECLARE n digit := 9; BEGIN n := n + 1; END'
DO 'DECLARE h holder := (1, ''a''); BEGIN h.n := 0; END'
DO 'DECLARE c code; BEGIN END'
CREATE TEMP TABLE scratch (n digit, h holder); INSERT INTO scratch (h) VALUES ((1, 'a')) RETURNING *
INSERT INTO scratch VALUES (10)
SELECT s, pg_typeof(n) FROM scratch s
DROP TABLE scratch
CREATE TABLE many (id int PRIMARY KEY, n positive); INSERT INTO many SELECT g, g FROM generate_series(1, 1100) g
ALTER TABLE many ADD COLUMN c code
ALTER TABLE many ADD COLUMN d digit; SELECT sum(d) FROM many
INSERT INTO many SELECT g, 9000 - g FROM generate_series(2000, 9000) g
DROP TABLE many
-- Defaults that read the session
CREATE DOMAIN author AS text DEFAULT current_user; CREATE DOMAIN tenant AS text DEFAULT current_setting('app.u', true); CREATE DOMAIN xact AS bigint DEFAULT txid_current()
CREATE TABLE logged (id int PRIMARY KEY, a author, t tenant, x xact)
CREATE TABLE signed (a text DEFAULT current_user, t text DEFAULT current_setting('app.u', true))
INSERT INTO signed DEFAULT VALUES RETURNING a = current_user, t
INSERT INTO logged VALUES (1) RETURNING a = current_user, t, x = txid_current()
SET app.u = 'ann'
INSERT INTO logged VALUES (2)
INSERT INTO logged VALUES (3)
INSERT INTO logged VALUES (4)
SET app.u = 'bob'
INSERT INTO logged VALUES (5)
UPDATE logged SET t = DEFAULT WHERE id = 2
ALTER TABLE logged ADD COLUMN later tenant
SELECT id, a = current_user, t, later, (SELECT count(DISTINCT x) FROM logged) FROM logged ORDER BY id
CREATE TABLE owners (t text PRIMARY KEY); CREATE TABLE owned (t tenant REFERENCES owners ON DELETE SET DEFAULT); INSERT INTO owners VALUES ('x'); INSERT INTO owned VALUES ('x')
!DELETE FROM owners
DROP TABLE logged, owned, owners
-- Expressions and overloads that keep a domain
CREATE TABLE mixed (d positive, i int); INSERT INTO mixed VALUES (1, 2)
SELECT pg_typeof(coalesce(d, d)), pg_typeof(coalesce(d, i)), pg_typeof(ARRAY[d]), pg_typeof(ARRAY[d, i]), ARRAY[d]::text, pg_typeof(coalesce(d, d) - 1) FROM mixed
CREATE FUNCTION which(positive) RETURNS int LANGUAGE sql AS 'SELECT 1'; CREATE FUNCTION which(int) RETURNS int LANGUAGE sql AS 'SELECT 2'
SELECT which(d), which(i), which(1), which(d::int), which(1::positive) FROM mixed
!SELECT which((SELECT d FROM mixed))
CREATE FUNCTION caption(mixed) RETURNS int LANGUAGE sql AS 'SELECT $1.i'
!SELECT m.caption FROM mixed m
SELECT m.which FROM mixed m
