CREATE TABLE doc (j jsonb); INSERT INTO doc VALUES ('{"a": [{"b": 1}, {"b": [2, 3]}, 4, [5]], "n": -1.50, "s p": "River", "t": true, "z": null, "d": "1.25"}'); CREATE TABLE paths (id serial PRIMARY KEY, p text)
INSERT INTO paths (p) VALUES ('$'), ('$.a'), ('$.a.b')
INSERT INTO paths (p) VALUES ('$.a[*].b[*]'), ('$.*'), ('$.missing')
INSERT INTO paths (p) VALUES ('$.a[last]'), ('$.a[0 to 1, last - 1]'), ('$.a[9]')
INSERT INTO paths (p) VALUES ('$.a[-1 to 0.9]'), ('$.n[0]'), ('$.a["x"]')
INSERT INTO paths (p) VALUES ('$."s p"'), ('$.**'), ('$.**.b')
INSERT INTO paths (p) VALUES ('$.**{2}'), ('$.**{1 to last}.b[1]'), ('$.**{last}')
INSERT INTO paths (p) VALUES ('$.a ? (@.b > 1)'), ('$.a[*] ? (@.b == $v).b'), ('$.a[*] ? (exists (@.b))')
INSERT INTO paths (p) VALUES ('$.a[*] ? (!(@.b < 2) && @.b <> 7)'), ('$.a[*] ? ((@ > 1) is unknown)'), ('$.* ? (@ == null)')
INSERT INTO paths (p) VALUES ('$.* ? (@ != null)'), ('$.* ? (@ == true)'), ('$.* ? (@ starts with "Ri")')
INSERT INTO paths (p) VALUES ('$.* ? (@ like_regex "^ri.*r$" flag "i")'), ('$.* ? (@ like_regex "." flag "q")'), ('$.* ? (@ >= "R\u0069")')
INSERT INTO paths (p) VALUES ('$.* ? (@.size() == 4)'), ('$.*.type()'), ('$.*.size()')
INSERT INTO paths (p) VALUES ('$.n.abs()'), ('$.n.floor()'), ('$.n.ceiling()')
INSERT INTO paths (p) VALUES ('$.d.double() * 2'), ('$.t.abs()'), ('$.keyvalue()')
INSERT INTO paths (p) VALUES ('$.a[0].keyvalue().key'), ('-$.a[1].b'), ('($.n + 1) * 2 % 4 - 1e1 / 3')
INSERT INTO paths (p) VALUES ('$.a + 1'), ('1 / 0'), ('$.a[*] ? (@ / 0 > 1)')
INSERT INTO paths (p) VALUES ('$.n < 0'), ('$.a.b > 2'), ('$.a[*] == 4')
INSERT INTO paths (p) VALUES ('($.n > "x").type()'), ('$.n > 0 || $.t == true')
CREATE VIEW cases AS SELECT id, j, m || p AS p FROM doc, paths, (VALUES ('lax '), ('strict ')) v (m)
SELECT p, jsonb_path_query_array(j, p::jsonpath, '{"v": 3}', true) FROM cases ORDER BY id, p
SELECT p, j @? p::jsonpath, j @@ p::jsonpath FROM cases ORDER BY id, p
SELECT jsonb_path_query(j, 'strict $.missing') FROM doc
SELECT jsonb_path_query(j, 'strict $.n.*') FROM doc
SELECT jsonb_path_query(j, 'strict $.n[0]') FROM doc
SELECT jsonb_path_query(j, 'strict $.a[9]') FROM doc
SELECT jsonb_path_query(j, '$.a + 1') FROM doc
SELECT jsonb_path_query(j, '-$.t') FROM doc
SELECT jsonb_path_query(j, '$.t.abs()') FROM doc
SELECT jsonb_path_query(j, '$.n.keyvalue()') FROM doc
SELECT jsonb_path_query(j, '$v') FROM doc
SELECT jsonb_path_query(j, '1 / 0') FROM doc
SELECT jsonb_path_query(j, '') FROM doc
SELECT jsonb_path_query(j, '@') FROM doc
SELECT jsonb_path_query(j, 'last') FROM doc
SELECT jsonb_path_query(j, '$.a[') FROM doc
SELECT jsonb_path_query(j, '$ ? (@)') FROM doc
SELECT jsonb_path_query(j, '$.a.b()') FROM doc
SELECT jsonb_path_query(j, '$."a') FROM doc
SELECT jsonb_path_query(j, '1 < 2 < 3') FROM doc
SELECT jsonb_path_match(j, '$.n') FROM doc
SELECT jsonb_path_exists(j, '$', '1') FROM doc
SELECT jsonb_path_match(j, '$.t'), jsonb_path_query_first(j, '$.a.b'), j @@ '$.n < 0' FROM doc
SELECT '$.'::jsonpath
ALTER TABLE doc ADD CHECK (j @? '$."n"'::jsonpath); SELECT pg_get_constraintdef(oid) FROM pg_constraint WHERE conname = 'doc_j_check'
INSERT INTO doc VALUES ('{}')
