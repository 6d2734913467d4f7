-- Formats and functions. Each SELECT also runs with binary results.
SELECT $$b:3,1A,1B a 'it''s':2c a\ b ü 🐕 ｚ x:99999$$::tsvector, ''::tsvector, ARRAY['a:1 b'::tsvector, NULL], to_jsonb('a:1'::tsvector)
SELECT $$!a:*AB & (b | 'c d') <2> (e <-> !!f)$$::tsquery, ''::tsquery, 'English'::regconfig::text, 'pg_catalog.simple'::regconfig::oid
SELECT 'a:0'::tsvector
SELECT repeat('a', 2047)::tsvector
SELECT 'a <16385> b'::tsquery
SELECT to_tsquery('two words')
SELECT to_tsvector('klingon', 'a')
SELECT to_tsvector('english'::text, 'a')
SELECT to_tsvector(repeat('a', 2047) || ' dog ' || repeat('cat ', 300) || repeat('the ', 17000) || 'end end'), to_tsvector(NULL::text)
SELECT length(to_tsvector(string_agg(md5(n::text), ' '))) FROM generate_series(1, 40000) n
SELECT setweight(v, 'A'), setweight(v, 'b', '{a,NULL}'), strip(v), length(v), v || v, v || 'z:1', ts_delete(v, 'a'), ts_delete(v, ARRAY['a', 'c']), ts_filter(v, '{c}'), tsvector_to_array(v) FROM (SELECT 'a:1,2C b c:5'::tsvector) t (v)
SELECT * FROM unnest('a:1,2C b'::tsvector)
SELECT array_to_tsvector('{b,a,b}')
SELECT array_to_tsvector('{b,NULL}')
SELECT q && 'c', q || 'c', q <-> 'c', !! q, !! ''::tsquery, q && '', tsquery_phrase(q, q, 3), numnode(q), querytree(q), q @> 'a', q <@ 'a', q = 'a&!b' FROM (SELECT 'a & !b'::tsquery) t (q)
SELECT 'fat cats' @@ 'cat', 'fat cats'::varchar @@ to_tsquery('dog'), 'cat'::tsquery @@ 'cat'::tsvector, 'cat'::tsvector @@ 'ca:*', 'a'::tsvector @@@ 'a', 'a'::tsvector @@ ''
SELECT ts_rank('{0.5,-1,0,1}', 'a:1,2C'::tsvector, 'a'), ts_rank_cd(ARRAY[0.1, 0.2, 0.3, 0.4], 'a:1 b:3A', 'a & b', 32), ts_rank('', 'a'), ts_rank('a', '')
SELECT ts_rank('{1,1,1}', 'a'::tsvector, 'a'::tsquery)
SELECT ts_rank('{1,1,1,2}', 'a'::tsvector, 'a'::tsquery)
SELECT to_tsvector(d), to_tsvector('simple', d::jsonb), json_to_tsvector(d, '"all"'), jsonb_to_tsvector('english', d::jsonb, '["key", "numeric"]'), ts_headline(d, 'cat'::tsquery), ts_headline('english', d::jsonb, 'cat') FROM (SELECT '{"zz": "The cats are", "b": ["the", 1.50, true, null, {"dogs": "running"}]}'::json) t (d)
SELECT ts_headline('a cat', 'cat'::tsquery, $$StartSel='<i a=''1''>', stopsel = "</i>"$$), ts_headline('', 'cat'::tsquery), ts_headline('a cat', ''::tsquery)
SELECT ts_headline('a cat', 'cat'::tsquery, 'MaxWords=3')
SELECT ts_headline('a cat', 'cat'::tsquery, 'MaxWords')
SELECT to_tsvector('german', 'Die Ergebnisse der Straßen'), to_tsvector('french', 'Les naïves égoïstes haïssent cette ambiguïté aiguë'), to_tsvector('russian', 'Человек и ёлки running')
SELECT to_tsvector('portuguese', 'As revoluções da metodologia e a solução'), to_tsvector('hungarian', 'a gyerekektől'), to_tsvector('spanish', 'Vosotros habéis sentido canciones')
SET default_text_search_config = simple; SHOW default_text_search_config
SELECT to_tsvector('The cats'), get_current_ts_config()::text
SET default_text_search_config = klingon
SET default_text_search_config = 'pg_catalog.english'
SELECT to_tsvector('The cats'), get_current_ts_config()::text
SELECT cfgname FROM pg_ts_config WHERE oid = 'german'::regconfig AND pg_ts_config_is_visible(oid)
-- Columns and indexes.
CREATE TABLE page (id int PRIMARY KEY, title varchar(50), body text, data jsonb, language regconfig NOT NULL DEFAULT 'english', saved tsquery, own tsvector DEFAULT '', words tsvector GENERATED ALWAYS AS (setweight(to_tsvector(language, coalesce(title, '')), 'A') || to_tsvector('english', body)) STORED, tags tsvector GENERATED ALWAYS AS ((data->>'tags')::tsvector) STORED)
CREATE INDEX ON page USING gin (words); CREATE INDEX ON page USING gist (tags); CREATE INDEX ON page USING gin (to_tsvector('english', data)); CREATE INDEX ON page (own)
CREATE INDEX ON page USING gin (to_tsvector(body))
INSERT INTO page VALUES (1, 'Cats', 'A catalog of dogs', '{"tags": "x y"}', DEFAULT, 'dog & !fish', 'b a'), (2, 'Katzen', 'Running cats', '{"tags": "birds"}', 'german', 'a:*', 'z'), (3, NULL, NULL, NULL, 'simple', NULL, 'a b')
INSERT INTO page (id, data) VALUES (4, '{"tags": "a:b"}')
INSERT INTO page (id, own) VALUES (4, 'a'::text)
SELECT id, language::text, saved, own, words, tags, words @@ saved FROM page ORDER BY id
SELECT id, ts_rank(words, q) FROM page, to_tsquery('cat:*') q WHERE q @@ words ORDER BY 2 DESC
SELECT id FROM page WHERE to_tsvector('english'::regconfig, data) @@ plainto_tsquery('english'::regconfig, 'bird') OR tags @@ 'x' ORDER BY 1
SELECT own, count(*) FROM page WHERE own IN ('b  a', 'z') AND own > '' GROUP BY 1 ORDER BY 1
BEGIN; UPDATE page SET body = 'dog' WHERE id = 3; UPDATE page SET body = '' WHERE id = 1; SELECT id FROM page WHERE words @@ 'do:*'; COMMIT
CREATE VIEW found AS SELECT id, words FROM page WHERE words @@ websearch_to_tsquery('english', 'dogs or running')
SELECT indexdef FROM pg_indexes WHERE tablename = 'page' ORDER BY indexname
SELECT column_name::text, data_type::text, column_default::text, generation_expression::text FROM information_schema.columns WHERE table_name = 'page' ORDER BY 1
CREATE TABLE film (title varchar(20), plot text, language regconfig DEFAULT 'simple', a tsvector, b tsvector); INSERT INTO film VALUES ('Older', 'films')
CREATE TRIGGER a BEFORE INSERT OR UPDATE ON film FOR EACH ROW EXECUTE FUNCTION tsvector_update_trigger('a', 'pg_catalog.english', 'title', 'plot')
CREATE TRIGGER b BEFORE INSERT OR UPDATE ON film FOR EACH ROW EXECUTE FUNCTION tsvector_update_trigger_column(b, language, plot)
INSERT INTO film VALUES ('The Cats', 'dogs are running'), ('None', NULL); UPDATE film SET title = title WHERE title = 'Older'
SELECT a, b FROM film ORDER BY title
