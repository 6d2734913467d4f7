-- Variables and control structures. An indented line continues its statement.
CREATE TABLE item (id int PRIMARY KEY, name varchar(5) NOT NULL, price numeric(6, 2) CHECK (price >= 0), tags text[])
INSERT INTO item VALUES (1, 'nut', 1.5, '{a,b}'), (2, 'bolt', 2, NULL), (3, 'screw', NULL, '{}')
DO $$ DECLARE a int := 2; b CONSTANT bigint DEFAULT a * 3; DECLARE c text NOT NULL = b; d ALIAS FOR a; BEGIN d = 7; RAISE INFO '% % % 5%%', a, b, c; END $$
DO $$ DECLARE a CONSTANT int := 1; BEGIN a := 2; END $$
DO $$ DECLARE a int NOT NULL := 1; BEGIN a := NULL; END $$
DO $$ DECLARE a int NOT NULL; BEGIN END $$
DO $$ DECLARE a int; a text; BEGIN END $$
DO $$ DECLARE a nothing; BEGIN END $$
DO $$ DECLARE a nothing%ROWTYPE; BEGIN END $$
DO $$ DECLARE a item.nothing%TYPE; BEGIN END $$
DO $$ BEGIN a := 1; END $$
DO $$ BEGIN IF false THEN SELEC 1; END IF; END $$
DO $$ BEGIN IF false THEN PERFORM nothing FROM nowhere; END IF; END $$
DO $$ DECLARE n item.name%TYPE; p public.item.price%TYPE := 1.005; q p%TYPE := 2; BEGIN RAISE INFO '% %', p, q; n := 'too long'; END $$
DO $$ DECLARE i int := 2.5; b bool := 1; t text := true; c char(3) := 'a'; d date := '2020-01-05'::text; j jsonb := 5; k int := j;
  BEGIN RAISE INFO '% % % [%] % % % %', i, b, t, c, d, j, k, NULL; b := 2; END $$
DO $$ DECLARE i smallint := 32767; BEGIN i := i + 1; END $$
DO $$ <<outside>> DECLARE n int := 1; BEGIN DECLARE n int := n + 1; BEGIN outside.n := 5; RAISE INFO '% %', n, outside.n; END; END outside $$
DO $$ <<a>> BEGIN END b $$
DO $$ DECLARE open int := 1; "Mixed" int := 2; log text; value int; BEGIN open := open + "Mixed"; log = open; value := 1; RAISE INFO '%', log; END $$
DO $$ DECLARE r item%ROWTYPE; s item; BEGIN RAISE INFO '% % %', r, r IS NULL, r.id; r.price := 1; r.tags[1] := 'x'; s := r; s.id := '4';
  RAISE INFO '% % % %', r, s, to_json(s), r IS DISTINCT FROM s; s := ROW(9, 'a', 1, NULL); RAISE INFO '%', s; s := '(1,b,,)'; RAISE INFO '%', s.name; END $$
DO $$ DECLARE r record; BEGIN RAISE INFO '% %', r, r IS NULL; RAISE INFO '%', r.a; END $$
DO $$ DECLARE r record; BEGIN r := ROW(1, 'x'::text); r.f1 := 2.6; RAISE INFO '%', r; RAISE INFO '%', r.a; END $$
DO $$ DECLARE a int[]; j jsonb; l item[]; BEGIN a[1] := 1; a[3] := '3'; a := a || 4; j['a'][0] := '1'; j['b'] := to_jsonb(a); l[1].name := 'x';
  RAISE INFO '% % % % %', a, a[2:3], j, l, l[1].name; a[NULL] := 1; END $$
DO $$ BEGIN FOR i IN 1..4 LOOP IF i = 1 THEN RAISE INFO 'one'; ELSIF NULL THEN NULL; ELSEIF i = 2 THEN RAISE INFO 'two'; ELSE
  CASE i WHEN 0, 3 THEN RAISE INFO 'three'; END CASE; END IF; END LOOP; END $$
DO $$ BEGIN CASE 'a' WHEN 'b' THEN NULL; ELSE CASE WHEN false THEN NULL; WHEN 1 THEN RAISE INFO 'one'; END CASE; END CASE; END $$
DO $$ DECLARE i int := 3; BEGIN FOR i IN REVERSE i * 3..i BY 2.5 LOOP RAISE INFO '%', i; i := 0; END LOOP; RAISE INFO '% %', i, found;
  FOR i IN 2147483646..2147483647 LOOP RAISE INFO '%', i; END LOOP; FOR i IN 1..0 LOOP END LOOP; RAISE INFO '%', found; END $$
DO $$ BEGIN FOR i IN 1..NULL LOOP END LOOP; END $$
DO $$ BEGIN FOR i IN 1..2 BY 0 LOOP END LOOP; END $$
DO $$ DECLARE n int := 0; BEGIN <<a>> LOOP n := n + 1; WHILE true LOOP CONTINUE a WHEN n < 3; <<b>> BEGIN EXIT b; n := 99; END; EXIT a; END LOOP;
  END LOOP a; RAISE INFO '%', n; RETURN; RAISE 'not reached'; END $$
DO $$ BEGIN EXIT; END $$
DO $$ <<b>> BEGIN LOOP CONTINUE b; END LOOP; END $$
DO $$ BEGIN RETURN 1; END $$
DO $$ DECLARE t text; a int[]; n int; BEGIN FOREACH t IN ARRAY ARRAY[1, NULL] LOOP RAISE INFO '%', t; END LOOP;
  FOREACH a SLICE 1 IN ARRAY ARRAY[1, 2] LOOP RAISE INFO '%', a; END LOOP;
  FOREACH n, t IN ARRAY ARRAY(SELECT item FROM item ORDER BY id) LOOP RAISE INFO '% %', n, t; END LOOP; FOREACH t IN ARRAY NULL::int[] LOOP END LOOP; END $$
-- SQL statements
DO $$ DECLARE a int; b text; c int := 1; r record; BEGIN SELECT id, name INTO a, b, c FROM item ORDER BY id DESC; RAISE INFO '% % % %', a, b, c, found;
  SELECT INTO r * FROM item WHERE id = a - 1; RAISE INFO '% %', r, r.name; SELECT id, name FROM item WHERE false INTO r; RAISE INFO '% %', r, found;
  a := count(*) FROM item; b := (SELECT max(name) FROM item); RAISE INFO '% %', a, b; a := id FROM item; END $$
DO $$ DECLARE a int; BEGIN SELECT id INTO STRICT a FROM item; END $$
DO $$ DECLARE a int; BEGIN SELECT id INTO STRICT a FROM item WHERE false; END $$
DO $$ DECLARE a int; BEGIN UPDATE item SET price = 1 RETURNING id INTO a; END $$
DO $$ DECLARE a int; BEGIN DELETE FROM item INTO a; END $$
DO $$ DECLARE a int := 1, 2; BEGIN END $$
DO $$ BEGIN SELECT 1; END $$
DO $$ DECLARE r item; n int; BEGIN SELECT * INTO r FROM item WHERE id = 1; r.id := 4; INSERT INTO item VALUES (r.*); r.id := 5; INSERT INTO item SELECT r.*;
  UPDATE item SET price = r.price * 2 WHERE id > 3; GET DIAGNOSTICS n = ROW_COUNT; DELETE FROM item WHERE id = r.id RETURNING * INTO r;
  RAISE INFO '% % %', n, r, ROW(r.*); PERFORM FROM item WHERE id > 9; RAISE INFO '%', found; PERFORM * FROM item; GET DIAGNOSTICS n := ROW_COUNT;
  RAISE INFO '%', n; END $$
DO $$ DECLARE id int := 1; BEGIN PERFORM FROM item WHERE id = 1; END $$
DO $$ <<b>> DECLARE id int := 1; name text := 'x'; t text; BEGIN UPDATE item SET name = b.name WHERE item.id = b.id;
  SELECT item.name INTO t FROM item ORDER BY name LIMIT b.id; RAISE INFO '%', t; INSERT INTO item (id, name) VALUES (id + 10, name); END $$
DO $$ #variable_conflict use_variable DECLARE id int := 2; BEGIN RAISE INFO '%', (SELECT count(*) FROM item WHERE item.id = id); END $$
DO $$ #variable_conflict use_column DECLARE id int := 2; k int := 1; r record; BEGIN
  INSERT INTO item VALUES (id, 'new') ON CONFLICT (id) DO UPDATE SET price = k; RAISE INFO '%', (SELECT count(*) FROM item r WHERE r.id = id);
  RAISE INFO '% %', (SELECT name FROM item, (SELECT 3 AS k) s WHERE id = k), (SELECT name FROM item WHERE id = k); END $$
DO $$ DECLARE i item.id%TYPE := 2; BEGIN RAISE INFO '%', (SELECT max(i.id) FROM item i); END $$
DO $$ DECLARE r record; a int; b text; BEGIN FOR r IN SELECT * FROM item ORDER BY id LOOP INSERT INTO item VALUES (r.id + 100, r.name); END LOOP;
  RAISE INFO '%', r; FOR a, b IN DELETE FROM item WHERE id = 101 RETURNING id, name LOOP RAISE INFO '% %', a, b; END LOOP;
  FOR a IN SELECT 1 WHERE false LOOP END LOOP; RAISE INFO '% %', a, found; END $$
DO $$ DECLARE r record; n numeric := 0; BEGIN
  FOR r IN SELECT g, repeat('x', 2000) t, g * 1.50 m, ARRAY[g] a, interval '1 mon' i, date '2020-01-01' d FROM generate_series(1, 600) g LOOP
  n := n + r.m + length(r.t); END LOOP; RAISE INFO '% % % %', n, r.a, r.i, r.d; END $$
DO $$ DECLARE n int; r record; BEGIN EXECUTE 'CREATE TABLE made (a int); INSERT INTO made VALUES (1), (2)'; GET DIAGNOSTICS n = ROW_COUNT;
  RAISE INFO '% %', n, found; EXECUTE format('SELECT sum(a) + $1, $2 FROM %I', 'made') INTO r USING n, 'x'; RAISE INFO '%', r; EXECUTE '';
  FOR n IN EXECUTE 'SELECT a FROM made WHERE a > $1' USING 1 LOOP EXECUTE 'SELECT $1 + 1' USING n INTO STRICT n; RAISE INFO '%', n; END LOOP; END $$
DO $$ BEGIN EXECUTE NULL; END $$
DO $$ BEGIN EXECUTE 'COMMIT'; END $$
DO $$ DECLARE a int := 2; k int := 5; BEGIN ALTER TABLE made ADD b int CHECK (a > 0); CREATE TABLE copied AS SELECT k, made.a FROM made;
  LOCK made; TRUNCATE made; DO 'BEGIN RAISE INFO ''%'', (SELECT sum(k) FROM copied); END'; END $$
DO $$ BEGIN FOR i IN 1..3 LOOP RAISE INFO '% % %', current_setting('app.n', true), to_regclass('later'), '2020-01-01 00:00Z'::timestamptz::text;
  PERFORM set_config('app.n', i::text, true); SET LOCAL TIME ZONE 'Asia/Tokyo'; IF i = 2 THEN CREATE TABLE later (a serial); END IF; END LOOP; END $$
DO $$ DECLARE n int; BEGIN FOR i IN 1..3 LOOP n := nextval('later_a_seq'); RAISE INFO '% %', n, random() = random(); END LOOP; END $$
DO $$ #variable_conflict use_column DECLARE k int := 2; n int; BEGIN DELETE FROM item WHERE id = 111;
  WITH u AS (UPDATE item SET price = k WHERE id <= k RETURNING id) SELECT u.id INTO k FROM u, item WHERE item.id = k ORDER BY 1;
  GET DIAGNOSTICS n = ROW_COUNT; RAISE INFO '% %', k, n; END $$
DO $$ DECLARE k int := 3; BEGIN FOR i IN 1..3 LOOP CREATE TEMP TABLE scratch AS SELECT k * i AS n; SELECT n INTO k FROM scratch; DROP TABLE scratch;
  END LOOP; RAISE INFO '%', k; END $$
CREATE TEMP TABLE scratch (n int); DO $$ DECLARE r scratch%ROWTYPE; BEGIN r.n := 1; INSERT INTO scratch VALUES (r.*); END $$; DROP TABLE scratch
DO $$ DECLARE m int[] := '{{1,2},{3,4}}'; s int[]; BEGIN m[2][1] := 9; FOREACH s SLICE 1 IN ARRAY m LOOP RAISE INFO '%', s; END LOOP; END $$
CREATE DOMAIN positive AS int CHECK (VALUE > 0); CREATE TYPE mood AS ENUM ('sad', 'fine'); CREATE TYPE state AS (m mood, p positive)
DO $$ DECLARE m mood := 'sad'; p positive := 1; s state := (m, p); BEGIN s.m := 'fine'; RAISE INFO '% % %', s, m < s.m, pg_typeof(p); s.p := p - 1; END $$
TABLE item ORDER BY id
-- Errors
DO $$ BEGIN RAISE DEBUG 'a'; RAISE LOG 'b'; RAISE NOTICE 'c' USING DETAIL = 1, HINT = 'h'; RAISE WARNING 'd'; RAISE NOTICE division_by_zero;
  SET LOCAL client_min_messages = error; RAISE WARNING 'e'; RAISE INFO 'f'; END $$
DO $$ BEGIN RAISE 'a %', 1 USING DETAIL = 'd', HINT = 'h', SCHEMA = 's', TABLE = 't', COLUMN = 'c', DATATYPE = 'y', CONSTRAINT = 'n'; END $$
DO $$ BEGIN RAISE SQLSTATE 'P0A12'; END $$
DO $$ BEGIN RAISE USING ERRCODE = 'no_data_found'; END $$
DO $$ BEGIN RAISE 'a' USING MESSAGE = 'b'; END $$
DO $$ BEGIN RAISE USING MESSAGE = NULL; END $$
DO $$ BEGIN RAISE '% %', 1; END $$
DO $$ BEGIN RAISE nothing; END $$
DO $$ BEGIN RAISE; END $$
DO $$ BEGIN ASSERT true; ASSERT NULL, 'is ' || 'null'; EXCEPTION WHEN others THEN NULL; END $$
DO $$ BEGIN SET LOCAL plpgsql.check_asserts = off; ASSERT false; END $$
DO $$ DECLARE n int := 0; d text; c text; t text; x text; BEGIN DELETE FROM item WHERE id > 3; BEGIN n := 1; DELETE FROM item WHERE id = 2;
  INSERT INTO item VALUES (1, 'twin'); EXCEPTION WHEN check_violation THEN NULL; WHEN SQLSTATE '22012' OR integrity_constraint_violation THEN
  GET STACKED DIAGNOSTICS d = PG_EXCEPTION_DETAIL, c = CONSTRAINT_NAME, t = TABLE_NAME, x = PG_EXCEPTION_CONTEXT;
  RAISE INFO '% % % % % % % %', n, SQLSTATE, SQLERRM, d, c, t, x, (SELECT count(*) FROM item); END; END $$
DO $$ BEGIN RAISE 'first';
  EXCEPTION WHEN raise_exception THEN BEGIN PERFORM 1 / 0; EXCEPTION WHEN data_exception THEN RAISE INFO '%', SQLERRM; END; RAISE; END $$
DO $$ DECLARE n int := 1 / 0; BEGIN EXCEPTION WHEN others THEN NULL; END $$
DO $$ BEGIN SET LOCAL app.n = 'a'; BEGIN SET app.n = 'b'; RAISE feature_not_supported; EXCEPTION WHEN others THEN
  RAISE INFO '%', current_setting('app.n'); END; FOR i IN 1..1100 LOOP BEGIN CONTINUE; EXCEPTION WHEN others THEN END; END LOOP; END $$
-- Cursors
DO $$ DECLARE c CURSOR (low int, high int) FOR SELECT id FROM item WHERE id BETWEEN low AND high ORDER BY id; n int; BEGIN OPEN c (high := 3, low := 2);
  LOOP FETCH c INTO n; RAISE INFO '% % %', c, n, found; EXIT WHEN NOT found; END LOOP; CLOSE c;
  FOR r IN c (1, 3) LOOP RAISE INFO '%', r.id; MOVE c; END LOOP; FETCH c INTO n; END $$
DO $$ DECLARE c refcursor; n int; k int; BEGIN OPEN c SCROLL FOR EXECUTE 'SELECT * FROM generate_series(1, $1)' USING 9; FETCH LAST FROM c INTO n;
  FETCH PRIOR FROM c INTO k; RAISE INFO '% %', n, k; MOVE BACKWARD 3 IN c; FETCH RELATIVE -2 FROM c INTO n; MOVE FORWARD ALL FROM c;
  GET DIAGNOSTICS k = ROW_COUNT; RAISE INFO '% %', n, k; FETCH PRIOR FROM c INTO n; FETCH ABSOLUTE 2 FROM c INTO k; RAISE INFO '% %', n, k;
  OPEN c FOR SELECT 1; END $$
DO $$ DECLARE c NO SCROLL CURSOR FOR SELECT 1; n int; BEGIN OPEN c; MOVE c; FETCH PRIOR FROM c INTO n; END $$
DO $$ DECLARE c refcursor; BEGIN CLOSE c; END $$
DO $$ DECLARE c CURSOR FOR SELECT 1; BEGIN OPEN c; RAISE 'undo'; EXCEPTION WHEN others THEN MOVE c; END $$
BEGIN; DECLARE own CURSOR FOR SELECT id FROM item ORDER BY id; DO $$ DECLARE c refcursor := 'own'; BEGIN MOVE c; END $$; FETCH own; COMMIT
-- Transactions
DO $$ DECLARE c CURSOR FOR SELECT id FROM item ORDER BY id; BEGIN FOR r IN c LOOP INSERT INTO made VALUES (r.id);
  IF r.id = 2 THEN ROLLBACK; ELSE COMMIT; END IF; END LOOP; INSERT INTO made VALUES (9); RAISE 'stop'; END $$
TABLE made ORDER BY a
DO $$ BEGIN COMMIT; SET TRANSACTION ISOLATION LEVEL SERIALIZABLE; COMMIT AND CHAIN; RAISE INFO '%', current_setting('transaction_isolation');
  COMMIT; RAISE INFO '%', current_setting('transaction_isolation'); END $$
DO $$ BEGIN COMMIT; EXCEPTION WHEN no_data_found THEN NULL; END $$
DO $$ BEGIN SAVEPOINT a; END $$
INSERT INTO made VALUES (7); DO $$ BEGIN COMMIT; END $$
BEGIN; DO $$ BEGIN COMMIT; END $$
ROLLBACK
