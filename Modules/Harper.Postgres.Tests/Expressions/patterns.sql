SELECT regexp_count('a1b22c333', '\d+'), regexp_instr('😀1b22', '\d+', 1, 2), regexp_instr('ab', 'x'), regexp_substr('k=v;l=w', '(\w)=(\w)', 2, 1, '', 2)
SELECT regexp_replace('a.b.c.d', '\.', '-', 3), regexp_replace('a.b.c.d', '.', '-', 1, 2, 'q'), regexp_replace('a.b.c.d', '[.]', '-', 3, 0)
SELECT regexp_replace(E'x\ny', '^.*$', '<\&>', 'gn'), E'x\ny' ~ '(?p)x[^a]y', 'ab' ~ '(?x) a b # note', 'a.' ~ '***=a.', 'A' ~* '(?c)a'
SELECT regexp_replace('a😀b', '[^a-z]', '_', 'g'), regexp_replace('a😀😀😎', '😀+', '_'), regexp_replace('a😀🚀', '[😀-🙏]', '', 'g'), regexp_replace('😀', '', '-', 'g')
SELECT substring('forest' FROM 'for|forest'), regexp_replace('an ant', '\yan\y', 'one', 'g'), 'a]' ~ '^[]a-]+$', 'é' ~ '\xe9', 'a-' ~ '^[\w-]+$'
SELECT substring('id-4711-x' SIMILAR '%!"[0-9]+!"%' ESCAPE '!'), substring('id-7' FROM '__-!"%' FOR '!'), '5%' SIMILAR TO '_!%' ESCAPE '!'
SELECT regexp_match('a', 'a', 'g')
SELECT regexp_count('a', 'a', 0)
SELECT regexp_like('a', 'a', 'z')
