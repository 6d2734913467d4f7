-- The other scripts begin with these lines. Their statements name ranges of keys, so that both databases take rows in the same order.
CREATE TABLE log (n serial PRIMARY KEY, line text)
CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN INSERT INTO log (line) VALUES (concat_ws(' ', TG_NAME, TG_WHEN, TG_LEVEL, TG_OP, TG_TABLE_NAME, OLD::text, NEW::text, pg_trigger_depth(), TG_ARGV[0])); IF TG_OP = 'DELETE' THEN RETURN OLD; END IF; RETURN NEW; END $$
CREATE FUNCTION flush() RETURNS SETOF text LANGUAGE sql AS $$ WITH d AS (DELETE FROM log RETURNING *) SELECT line FROM d ORDER BY n $$
CREATE FUNCTION bump() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN NEW.n := NEW.n + TG_ARGV[0]::int; RETURN NEW; END $$
CREATE FUNCTION skip() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RETURN NULL; END $$
CREATE FUNCTION fail() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RAISE EXCEPTION 'no'; END $$
CREATE FUNCTION look() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN INSERT INTO log (line) SELECT concat_ws(' ', TG_NAME, count(*), sum(n)) FROM t; IF TG_OP = 'DELETE' THEN RETURN OLD; END IF; RETURN NEW; END $$
CREATE FUNCTION list() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN INSERT INTO log (line) SELECT concat_ws(' ', TG_NAME, string_agg(r::text, '' ORDER BY id)) FROM changed r; RETURN NULL; END $$
