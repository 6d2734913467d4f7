CREATE EXTENSION IF NOT EXISTS citext WITH SCHEMA public
CREATE TABLE person (email public.citext PRIMARY KEY, nick citext UNIQUE DEFAULT 'None' CHECK (nick <> 'root'), tags citext[], plain text)
CREATE TABLE post (id int PRIMARY KEY, author citext REFERENCES person ON DELETE CASCADE ON UPDATE CASCADE); CREATE INDEX ON post (author); CREATE INDEX ON person USING gin (tags)
INSERT INTO person VALUES ('Ann@X.org', 'Élan', '{A,b}', 'ann@x.org'), ('bob@x.org', 'b'::text, NULL, 'B'), ('CY@x.org', 12, '{}', 'c')
INSERT INTO person VALUES ('ANN@x.org')
INSERT INTO person VALUES ('d', 'éLAN')
INSERT INTO person VALUES ('d', 'ROOT')
INSERT INTO person VALUES ('d', 'x'), ('D', 'y')
INSERT INTO person VALUES ('BOB@X.ORG', 'Bob') ON CONFLICT (email) DO UPDATE SET nick = excluded.nick RETURNING email::text, nick::text
INSERT INTO post VALUES (1, 'ann@x.org'), (2, 'ANN@X.ORG'), (3, 'Bob@x.org'), (4, 'cy@X.org'), (5, NULL)
INSERT INTO post VALUES (6, 'nobody')
SELECT email::text, email = 'ANN@x.org', email = plain, email = plain::citext, email = plain::varchar, email < 'BZ', email IN ('cy@x.org', 'z'), email = ANY ('{BOB@x.org}'), email IS DISTINCT FROM 'cy@x.org', nullif(nick, 'BOB')::text, CASE nick WHEN 'bob' THEN 1 END FROM person p ORDER BY p.email
SELECT nick::text FROM person WHERE email = 'ann@X.ORG' AND tags @> '{a}' AND 'B' = ANY (tags) AND tags = '{a,B}'
SELECT nick::text FROM person WHERE email = 'ann@X.ORG'::text
SELECT id FROM post WHERE author BETWEEN 'B' AND 'D' OR author LIKE 'aN%' ORDER BY author DESC, id
SELECT id, nick::text FROM post LEFT JOIN person ON author = email ORDER BY id
SELECT id FROM post WHERE author IN (SELECT email FROM person) AND EXISTS (SELECT FROM person WHERE email = author) ORDER BY id
SELECT id, (SELECT author::text || nick FROM person WHERE email = author), l.* FROM post, LATERAL (SELECT author::text FROM person LIMIT 1) l ORDER BY id
SELECT id, author::text, email::text FROM post JOIN person ON author = email WHERE email = 'aNN@x.org' AND author::text <> 'ann@x.org'
SELECT id, n FROM (SELECT id, author, count(*) OVER (PARTITION BY author) n FROM post) p WHERE author LIKE 'aN%' ORDER BY id
SELECT coalesce(author, 'x')::text, coalesce(author, 'X')::text FROM post ORDER BY id
SELECT lower(author), count(*) FROM post GROUP BY author ORDER BY 1
SELECT count(DISTINCT author), lower(min(author)), max(author)::text, pg_typeof(public.max(author))::text, string_agg(author, ',' ORDER BY id) FROM post
SELECT (SELECT count(*) FROM (SELECT author FROM post UNION SELECT email FROM person) u), (SELECT count(*) FROM (SELECT DISTINCT author FROM post) d), (SELECT count(*) FROM (SELECT author FROM post EXCEPT SELECT email FROM person) e)
SELECT id, count(*) OVER (PARTITION BY author), rank() OVER (ORDER BY author) FROM post ORDER BY id
SELECT c LIKE 'a%', c NOT LIKE 'a%'::text, c ILIKE 'a%', c LIKE 'a#.%' ESCAPE '#', 'a.bxab' LIKE c, c::text LIKE 'a%', c ~ '^a', c !~ '^a', c SIMILAR TO 'a%', c NOT SIMILAR TO 'a%', c LIKE ANY (ARRAY['a%']), c OPERATOR(public.=) 'a.bxab' FROM (SELECT 'A.bXaB'::citext) t (c)
SELECT strpos(c, 'x'), position('x' IN c), replace(c, 'a.', '-'), replace(c, 'a'::text, '-'), split_part(c, 'x', 2), split_part(c, 'x', 3), translate(c, 'ab', '12'), regexp_match(c, 'a.'), regexp_match(c, 'a.', 'c'), regexp_replace(c, 'b', '-', 'g'), regexp_split_to_array(c, 'x'), regexp_matches(c, 'b', 'g') FROM (SELECT 'A.bXaB'::citext) t (c)
SELECT c || '!', length(c), upper(c), concat(c, 1), to_jsonb(c), json_build_object(c, c), greatest(c, 'a')::text, coalesce(c, 'x') = 'b', true::citext::text, 'a '::char(3)::citext::text, '7'::citext::int, to_tsvector(c), array_position('{a,b}'::citext[], c) FROM (SELECT 'B'::citext) t (c)
UPDATE person SET nick = 'BOB' WHERE nick = 'bob' RETURNING nick::text
UPDATE person SET email = 'Anna@x.org' WHERE email = 'ann@x.org'; DELETE FROM person WHERE email = 'BOB@x.org'
SELECT id, author::text FROM post ORDER BY id
UPDATE person SET email = upper(email)
SELECT id, author::text FROM post ORDER BY id
CREATE TABLE word (w text UNIQUE); INSERT INTO word VALUES ('a'), ('A')
ALTER TABLE word ALTER w TYPE citext
CREATE UNIQUE INDEX ON word ((w::citext))
DELETE FROM word WHERE w = 'a'; ALTER TABLE word ALTER w TYPE citext; SELECT w::text FROM word WHERE w = 'a'
CREATE VIEW found AS SELECT id, author::text FROM post WHERE author = 'anna@X.org'
SELECT extname FROM pg_extension WHERE extname = 'citext'
