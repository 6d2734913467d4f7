-- Functions and procedures. An indented line continues its statement.
CREATE TABLE account (id int PRIMARY KEY, owner text, balance numeric(8, 2) CHECK (balance >= 0))
INSERT INTO account VALUES (1, 'ann', 10), (2, 'bob', 5)
CREATE FUNCTION fib(n int) RETURNS bigint LANGUAGE plpgsql AS $$ BEGIN IF n < 2 THEN RETURN $1; END IF; RETURN fib(n - 1) + fib(fib.n - 2); END $$
SELECT fib(10), fib(id) FROM account ORDER BY id
CREATE FUNCTION divide(a int, INOUT b int, OUT rest int) LANGUAGE plpgsql AS $$ BEGIN rest := a % b; $2 := a / b; END $$
SELECT divide(7, 2), * FROM divide(9, 5)
CREATE FUNCTION twice(x anyelement) RETURNS anyelement LANGUAGE plpgsql AS $$ DECLARE r ALIAS FOR $0; y x%TYPE := x; BEGIN r := x + y; RETURN r; END $$
SELECT twice(1), twice(1.5), twice(interval '1 day'), twice(2)
CREATE FUNCTION silent() RETURNS int LANGUAGE plpgsql AS $$ BEGIN END $$; CREATE FUNCTION nothing() RETURNS void LANGUAGE plpgsql AS $$ BEGIN END $$
SELECT silent()
SELECT nothing()
CREATE FUNCTION bad() RETURNS int LANGUAGE plpgsql AS $$ BEGIN RETURN; END $$
CREATE FUNCTION bad() RETURNS int LANGUAGE plpgsql AS $$ BEGIN RETURN NEXT 1; END $$
CREATE FUNCTION bad() RETURNS SETOF int LANGUAGE plpgsql AS $$ BEGIN RETURN 1; END $$
CREATE FUNCTION bad(OUT a int) LANGUAGE plpgsql AS $$ BEGIN RETURN 1; END $$
CREATE FUNCTION bad() RETURNS void LANGUAGE plpgsql AS $$ DECLARE a missing; BEGIN END $$
CREATE FUNCTION numbers(n int) RETURNS SETOF int LANGUAGE plpgsql AS $$ BEGIN RETURN NEXT '0'; RETURN QUERY SELECT generate_series(1, n);
  IF NOT found THEN RETURN; END IF; RETURN QUERY EXECUTE 'SELECT $1 * 10' USING n; RETURN NEXT NULL; END $$
SELECT numbers(2) UNION ALL SELECT * FROM numbers(0)
CREATE FUNCTION report() RETURNS TABLE (id int, label text) LANGUAGE plpgsql AS $$ BEGIN
  FOR id, label IN SELECT a.id, a.owner FROM account a ORDER BY id DESC LOOP RETURN NEXT; END LOOP; RETURN QUERY SELECT id + 10, 'sum'; END $$
SELECT * FROM report()
CREATE FUNCTION wrong() RETURNS TABLE (n int) LANGUAGE plpgsql AS $$ BEGIN RETURN QUERY SELECT count(*) FROM account; END $$; SELECT wrong()
CREATE FUNCTION richer(a account) RETURNS account LANGUAGE plpgsql AS $$ BEGIN a.balance := a.balance + 0.005; RETURN a; END $$
SELECT richer(account)::text, (richer(account)).owner FROM account ORDER BY id
CREATE FUNCTION pay(amount numeric) RETURNS SETOF account LANGUAGE plpgsql AS $$ DECLARE r record; BEGIN FOR r IN TABLE account ORDER BY id LOOP BEGIN
  RETURN QUERY UPDATE account SET balance = balance - amount WHERE id = r.id RETURNING *; EXCEPTION WHEN check_violation THEN RETURN NEXT r; END;
  END LOOP; END $$
SELECT * FROM pay(4); SELECT * FROM pay(4); SELECT * FROM pay(1)
CREATE FUNCTION pair() RETURNS record LANGUAGE plpgsql AS $$ BEGIN RETURN (1, 'a'::text); END $$
SELECT * FROM pair() AS (a int, b text)
SELECT * FROM pair() AS (a int, b int)
CREATE FUNCTION to_int(t text) RETURNS int IMMUTABLE LANGUAGE plpgsql AS $$ BEGIN RETURN t::int; EXCEPTION WHEN others THEN RETURN -1; END $$
CREATE FUNCTION letters(t text) RETURNS text IMMUTABLE STRICT LANGUAGE plpgsql AS $$ DECLARE found text[]; BEGIN
  FOR i IN 1 .. length(t) LOOP found := found || substr(t, i, 1); END LOOP;
  RETURN array_to_string(ARRAY(SELECT DISTINCT e FROM unnest(found) a (e) ORDER BY e), '') || to_int(t); END $$
CREATE TABLE word (w text, n int GENERATED ALWAYS AS (to_int(w)) STORED); CREATE UNIQUE INDEX ON word (letters(w))
INSERT INTO word VALUES ('banana'), ('21'), (NULL) RETURNING n, letters(w)
INSERT INTO word VALUES ('nab')
SELECT w FROM word WHERE letters(w) = 'abn-1'
CREATE FUNCTION blank() RETURNS text LANGUAGE plpgsql AS $$ DECLARE r word%ROWTYPE; BEGIN r.w := 'a'; RETURN to_json(r); END $$
SELECT blank(), blank()
ALTER TABLE word ADD more int; SELECT blank()
CREATE FUNCTION fail(n int, t text) RETURNS int LANGUAGE plpgsql AS $$ DECLARE c text; BEGIN
  GET DIAGNOSTICS c = PG_CONTEXT;
  RAISE NOTICE '%', c;
  RAISE 'failed'; END $$
DO $$ BEGIN PERFORM fail(1, ''); END $$
DO $$ DECLARE n int := fail(1, ''); BEGIN END $$
DO $$ BEGIN EXECUTE 'UPDATE account SET balance = fail(id, owner)'; END $$
CREATE FUNCTION opened(c refcursor) RETURNS refcursor LANGUAGE plpgsql AS $$ BEGIN OPEN c FOR TABLE account ORDER BY id; RETURN c; END $$
BEGIN; SELECT opened('mine'); FETCH mine; FETCH ALL IN mine; COMMIT; FETCH mine
CREATE PROCEDURE add(INOUT n int, step int, OUT t text) LANGUAGE plpgsql AS $$ BEGIN n := n + step; t := 'done';
  INSERT INTO account VALUES (n); COMMIT; INSERT INTO account VALUES (-n); ROLLBACK; END $$
CALL add(10, 1, NULL)
DO $$ DECLARE n int := 20; r text; BEGIN FOR i IN 1..3 LOOP CALL add(n, t => r, step => i); END LOOP; RAISE INFO '% %', n, r; END $$
CREATE FUNCTION commits() RETURNS void LANGUAGE plpgsql AS $$ DECLARE n int := 40; t text; BEGIN CALL add(n, 1, t); END $$
SELECT commits()
CREATE FUNCTION reads() RETURNS void STABLE LANGUAGE plpgsql AS $$ BEGIN DELETE FROM account; END $$; SELECT reads()
TABLE account ORDER BY id
CREATE TYPE spot AS (x int); CREATE TYPE shade AS ENUM ('dark')
DO $$ DECLARE s spot := ROW(1); BEGIN RAISE INFO '%', (SELECT s.x FROM (SELECT 2 x) s); END $$
DO $$ DECLARE s spot := ROW(1); BEGIN PERFORM s.* FROM (SELECT 2 x) s; END $$
DO $$ DECLARE s spot := ROW(1); BEGIN RAISE INFO '%', (SELECT s.x + y FROM (SELECT 2 y) s); END $$
DO $$ DECLARE s shade; BEGIN RAISE INFO '%', (SELECT s.x FROM (SELECT 2 x) s); PERFORM s.* FROM (SELECT 2 x) s; END $$
CREATE FUNCTION doubled_text(t text) RETURNS text LANGUAGE plpgsql AS 'BEGIN RETURN t || t; END'; SELECT doubled_text('é' COLLATE "C")
CREATE FUNCTION set_both() RETURNS int LANGUAGE plpgsql SET app.a = 'f' SET app.b = 'f' AS $$ BEGIN SET app.a = 'x'; SET LOCAL app.b = 'x'; RETURN 1; END $$
SET app.a = 'o'; SET app.b = 'o'; SELECT set_both(); SHOW app.a; SHOW app.b
CREATE FUNCTION run_set(command text) RETURNS int LANGUAGE plpgsql SET app.a = 'f' AS $$ BEGIN EXECUTE command; RETURN 1; END $$
SET app.a = 'o'; BEGIN; SET LOCAL app.a = 'l'; SELECT run_set('SET app.a = o'); SHOW app.a; COMMIT; SHOW app.a
BEGIN; SET LOCAL app.a = 'l'; SELECT run_set($q$SELECT set_config('app.a', 'o', false)$q$); SHOW app.a; COMMIT
BEGIN; SET LOCAL app.a = 'l'; SELECT run_set('SET app.a = o; SET LOCAL app.a = m'); SHOW app.a; COMMIT; SHOW app.a
BEGIN; SET LOCAL app.a = 'l'; SELECT run_set($q$DO 'BEGIN SET app.a = o; PERFORM 1 / 0; EXCEPTION WHEN OTHERS THEN END'$q$); SHOW app.a; COMMIT
CREATE TYPE spot AS (x int, y int); CREATE TABLE spots (x int PRIMARY KEY, y int, z int); INSERT INTO spots VALUES (1, 2, 3)
DO $$ DECLARE s spot; BEGIN RAISE INFO '%', (SELECT s.y FROM spots s); END $$
DO $$ DECLARE s spot := (5, 6); BEGIN PERFORM 1 FROM spots s WHERE s.x = 1; END $$
DO $$ DECLARE s spot := (5, 6); BEGIN UPDATE spots s SET z = s.y; END $$
DO $$ DECLARE s spots; BEGIN RAISE INFO '%', (SELECT s.y FROM (SELECT 2 y) s); END $$
DO $$ DECLARE s spot := (5, 6); BEGIN RAISE INFO '%', (SELECT s.z FROM spots s); END $$
DO $$ DECLARE s spot := (5, 6); BEGIN RAISE INFO '%', (SELECT s.y FROM (SELECT 2 x) s); END $$
DO $$ DECLARE s record; BEGIN SELECT 1 y INTO s; RAISE INFO '%', (SELECT s.y FROM spots s); END $$
CREATE FUNCTION y_of(s spot) RETURNS int LANGUAGE plpgsql AS $$ BEGIN RETURN (SELECT s.y FROM spots s); END $$; SELECT y_of((5, 6))
