-- These results do not depend on the locale of the database.
SELECT upper('über' COLLATE "C"), lower('ÜBER' COLLATE "POSIX"), initcap('éCOLE naïve' COLLATE ucs_basic)
SELECT 'Äb' ILIKE 'äB' COLLATE "C", 'Äb' COLLATE "C" ILIKE 'ÄB', 'Äb' COLLATE "C" NOT ILIKE 'ä%', 'Ä' ILIKE ANY (ARRAY['ä' COLLATE "C"])
CREATE TABLE town (id int PRIMARY KEY, name text COLLATE "C", code char(4) DEFAULT 'öl' COLLATE "C", tags text[] COLLATE "POSIX", loud text GENERATED ALWAYS AS (upper(name)) STORED)
CREATE UNIQUE INDEX town_lower ON town (lower(name))
INSERT INTO town (id, name, tags) VALUES (1, 'Århus', '{é}'), (2, 'århus', '{ü}') RETURNING loud, upper(code), upper(tags[1])
INSERT INTO town (id, name) VALUES (3, 'ÅRHUS')
INSERT INTO town (id, name) VALUES (3, 'åRHUS') ON CONFLICT (lower(name)) DO UPDATE SET id = 2 RETURNING upper(name)
SELECT id FROM town WHERE lower(name) = 'århus'
SELECT id FROM town WHERE name ILIKE 'å%'
SELECT name ~* '^åRH', name ~* '^[åx][Q-S]', name ~ '^\w', name ~ '\mrhus', regexp_replace(name, '[^[:alpha:]]', '?'), code ILIKE 'Ö%' FROM town ORDER BY id
SELECT upper(name || 'é'), upper(coalesce(name, 'x')), upper(CASE WHEN id > 0 THEN name END), upper(name::varchar(2)), upper((town).name) FROM town ORDER BY id
SELECT upper(max(name)), upper(string_agg(name, 'é' ORDER BY id)), upper((array_agg(name ORDER BY id))[2]), upper((SELECT max(name) FROM town)) FROM town
SELECT upper(n) FROM (SELECT name FROM town UNION SELECT 'é') x (n) ORDER BY 1
SELECT upper(n), upper(tag), upper(v) FROM town, LATERAL (SELECT name) x (n), unnest(tags) tag, (VALUES ('é' COLLATE "C")) y (v) ORDER BY id
WITH RECURSIVE r (n, d) AS (SELECT name, 1 FROM town UNION ALL SELECT upper(n), d + 1 FROM r WHERE d < 2) SELECT n FROM r ORDER BY 1
CREATE VIEW named AS SELECT name FROM town; CREATE TABLE copied AS SELECT name FROM named; CREATE TABLE alike (LIKE copied)
SELECT upper(named.name), upper(copied.name) FROM named JOIN copied USING (name) ORDER BY 1
SELECT table_name::text, collation_name::text FROM information_schema.columns WHERE table_name IN ('named', 'copied', 'alike') ORDER BY 1
ALTER TABLE alike ALTER name TYPE varchar COLLATE "POSIX"
SELECT collname FROM pg_attribute JOIN pg_collation c ON c.oid = attcollation WHERE attrelid = 'alike'::regclass
CREATE TABLE shout (word text CHECK (word = upper(word COLLATE "C"))); CREATE INDEX ON shout (word COLLATE "C")
INSERT INTO shout VALUES ('éA')
INSERT INTO shout VALUES ('éa')
SELECT pg_get_constraintdef(oid) FROM pg_constraint WHERE conrelid = 'shout'::regclass
SELECT name COLLATE "C" FROM town ORDER BY name COLLATE "C" DESC
SELECT id COLLATE "C" FROM town
CREATE TABLE wrong (n int COLLATE "C")
SELECT name COLLATE "C" || code COLLATE "POSIX" FROM town
SELECT upper('é' COLLATE pg_catalog."C")
SELECT 'a' COLLATE nope."C"
SELECT 'a' COLLATE public."C"
CREATE TABLE wrong (w text COLLATE nope."C")
CREATE TABLE wrong (w text CHECK (w COLLATE nope."C" > 'a'))
ALTER TABLE shout ALTER word TYPE text COLLATE public."C"
CREATE INDEX ON shout (word COLLATE nope."C")
CREATE INDEX ON town (id COLLATE "C")
CREATE INDEX ON town ((id COLLATE "C"))
CREATE INDEX ON town ((id + 1) COLLATE "C")
CREATE INDEX ON town (lower(name) COLLATE pg_catalog."C" DESC)
CREATE VIEW ascii AS SELECT word COLLATE "C" FROM shout
CREATE OR REPLACE VIEW ascii AS SELECT word FROM shout
