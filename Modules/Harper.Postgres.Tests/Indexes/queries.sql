-- Each of these must read few rows of the tables in schema.sql.
-- In tables of this size, the marked joins are quicker on cached columns, which exist by the second pass.
SELECT * FROM users WHERE lower(email) = lower('USER77@example.com') AND deleted_at IS NULL LIMIT 1
SELECT * FROM users WHERE lower(email) = 'user2777@example.com' AND deleted_at IS NULL ORDER BY id LIMIT 1
SELECT id FROM members WHERE lower(email) = 'user77@example.com'
SELECT id FROM users WHERE lower(email) = ANY ('{user1@example.com,user2@example.com}') AND deleted_at IS NULL
SELECT id FROM users WHERE lower(email) IN (SELECT lower(email) FROM invites) AND deleted_at IS NULL
SELECT id FROM users WHERE upper(name::text) = upper('Name 5')
SELECT id FROM users WHERE upper(name::text) LIKE upper('name 2345%')
SELECT id FROM users WHERE upper(name) = 'NAME 5' OR id = 9 OR tags @> '{t4}'
SELECT id FROM users ORDER BY upper(name) DESC, email LIMIT 10
SELECT * FROM users WHERE account_id = 2 ORDER BY created_at DESC LIMIT 20
SELECT id FROM users ORDER BY account_id, created_at DESC LIMIT 20
SELECT id FROM users WHERE account_id = 2 AND (created_at, id) < ('2024-01-02', 1440) ORDER BY created_at DESC, id DESC LIMIT 20
SELECT id FROM members WHERE account_id = 2 ORDER BY created_at DESC LIMIT 20
SELECT max(created_at) FROM users WHERE account_id = 3
SELECT id FROM users WHERE admin
SELECT id FROM users WHERE plan > 'team'
SELECT plan FROM users ORDER BY plan DESC LIMIT 2
SELECT id FROM users WHERE balance BETWEEN 99.5 AND 120
SELECT id FROM users ORDER BY balance DESC LIMIT 10
SELECT min(balance), max(balance) FROM users
SELECT id FROM users WHERE token = '\xc4ca4238a0b923820dcc509a6f75849b'
SELECT id FROM users WHERE token > '\x80' ORDER BY token LIMIT 10
SELECT id FROM users WHERE account_id = 1 AND meta->>'ref' = 'r77'
SELECT id FROM users WHERE (meta->>'rank')::int < 2000 ORDER BY (meta->>'rank')::int DESC NULLS LAST LIMIT 10
SELECT id FROM users WHERE meta @> '{"kind": "person", "ref": "r77"}'
SELECT id FROM users WHERE meta ? 'f7'
SELECT count(*) FROM users WHERE meta ?| '{f7,none}'
SELECT id FROM users WHERE meta ?& '{kind,f7}' ORDER BY id LIMIT 1
SELECT id FROM users WHERE tags @> ARRAY['all', 't9']
SELECT id FROM users WHERE tags && ARRAY['t8', 't9']
SELECT count(*) FROM users WHERE tags <@ ARRAY['t8', 't9']
SELECT u.id FROM invites i JOIN users u ON lower(u.email) = lower(i.email) AND u.deleted_at IS NULL
SELECT u.id FROM users u JOIN invites i ON u.tags && i.tags
SELECT id FROM invites i WHERE EXISTS (SELECT FROM users u WHERE lower(u.email) = lower(i.email) AND u.deleted_at IS NULL)
SELECT (SELECT count(*) FROM users u WHERE u.tags @> i.tags) FROM invites i
SELECT u.id FROM invites i, LATERAL (SELECT id FROM users WHERE account_id = i.id ORDER BY created_at DESC LIMIT 3) u
SELECT j.id FROM users u JOIN jobs j ON j.user_id = u.id WHERE upper(u.name) = 'NAME 5'
SELECT j.id FROM users u JOIN jobs j ON j.user_id = u.id ORDER BY u.balance LIMIT 5
SELECT j.id FROM jobs j JOIN users u ON j.user_id = u.id WHERE j.queue = 'q1' ORDER BY j.priority, j.run_at LIMIT 5
SELECT id FROM jobs WHERE locked_at IS NULL AND state = 'ready' AND run_at <= now() ORDER BY priority, run_at LIMIT 1 FOR UPDATE SKIP LOCKED
SELECT id FROM jobs WHERE queue = 'q1' AND run_at <= now() ORDER BY priority, run_at, id LIMIT 10 FOR UPDATE SKIP LOCKED
SELECT id FROM jobs WHERE queue = ANY ('{q1,q2}') AND (fetched_at IS NULL OR fetched_at < now() - interval '30 minutes') ORDER BY fetched_at NULLS FIRST, queue, id LIMIT 1 FOR UPDATE SKIP LOCKED
SELECT id FROM jobs ORDER BY run_at LIMIT 1 FOR UPDATE SKIP LOCKED
SELECT id FROM jobs WHERE (queue, priority, run_at) > ('q1', 3, '2024-01-01 00:30+00') ORDER BY queue, priority, run_at LIMIT 10
SELECT id FROM jobs WHERE (run_at, id) < ('2024-01-01 00:30+00', 5) ORDER BY run_at DESC, id DESC LIMIT 10
SELECT id FROM jobs ORDER BY run_at DESC, queue LIMIT 10
SELECT id FROM jobs WHERE state = 'failed' ORDER BY id DESC LIMIT 5
SELECT count(*) FROM jobs WHERE state IN ('dead', 'failed')
SELECT EXISTS (SELECT FROM jobs WHERE locked_at IS NULL AND state = 'ready')
SELECT id FROM jobs WHERE key = 'set:1' AND score BETWEEN 100 AND 1e9 ORDER BY score LIMIT 10
SELECT id FROM jobs WHERE user_id IS NULL
SELECT id FROM jobs WHERE user_id = ANY (ARRAY(SELECT generate_series(1, 110)))
SELECT id FROM jobs WHERE id = ANY (ARRAY(SELECT id FROM invites))
SELECT id FROM jobs WHERE run_at = (SELECT max(run_at) FROM jobs)
SELECT id FROM jobs WHERE id = (SELECT id FROM jobs WHERE state = 'dead' LIMIT 1 FOR UPDATE SKIP LOCKED)
SELECT id FROM jobs WHERE id IN (SELECT id FROM jobs WHERE state = 'dead' LIMIT 1 FOR UPDATE SKIP LOCKED)
SELECT id FROM jobs WHERE id = ANY ('{}') OR user_id = NULL
SELECT j.id FROM jobs j JOIN users u ON j.user_id = u.id WHERE j.queue = 'q1' ORDER BY j.priority, j.run_at LIMIT 1 FOR UPDATE OF j SKIP LOCKED -- or cached columns
SELECT id FROM users WHERE upper(name) ~ '^NAME 2345?'
SELECT id FROM jobs WHERE queue <> 'q1' ORDER BY run_at DESC, queue LIMIT 10
SELECT u.id FROM invites i JOIN users u ON u.balance BETWEEN i.id * 100 AND i.id * 100 + 2
SELECT j.id FROM invites i JOIN jobs j ON j.id = ANY (ARRAY[i.id, i.id + 1])
SELECT j.id FROM invites i LEFT JOIN jobs j ON j.id = i.id OR j.user_id = i.id + 10
SELECT id FROM jobs WHERE args @> '{"to": [{"id": 5}]}'
SELECT DISTINCT run_at FROM jobs ORDER BY run_at DESC LIMIT 10
SELECT DISTINCT upper(name) FROM users ORDER BY 1 LIMIT 10 OFFSET 3
SELECT DISTINCT ON (user_id) user_id, id FROM jobs ORDER BY user_id, id DESC LIMIT 10
SELECT user_id, count(*) FROM jobs GROUP BY user_id ORDER BY user_id LIMIT 10
SELECT u.id, count(j.id) FROM users u LEFT JOIN jobs j ON j.user_id = u.id GROUP BY u.id ORDER BY u.id LIMIT 7 -- or cached columns
SELECT DISTINCT u.id, u.balance FROM users u JOIN jobs j ON j.user_id = u.id ORDER BY u.balance LIMIT 5 -- or cached columns
SELECT id, row_number() OVER (ORDER BY id), sum(score) OVER (ORDER BY id) FROM jobs ORDER BY id LIMIT 10 OFFSET 2
SELECT id FROM jobs WHERE (NULL::text IS NULL OR queue = NULL) AND (6 IS NULL OR user_id = 6)
SELECT 1 FROM jobs WHERE run_at > '2024-01-01 00:30+00' LIMIT 1
SELECT id, args FROM jobs ORDER BY run_at LIMIT 3 OFFSET 20
UPDATE jobs SET score = score WHERE id = (SELECT id FROM jobs WHERE locked_at IS NULL AND state = 'ready' ORDER BY priority, run_at LIMIT 1 FOR UPDATE SKIP LOCKED) RETURNING id
WITH next AS (SELECT id FROM jobs WHERE locked_at IS NULL AND state = 'ready' ORDER BY priority, run_at LIMIT 1 FOR UPDATE SKIP LOCKED) UPDATE jobs SET score = score FROM next WHERE jobs.id = next.id RETURNING jobs.id -- or cached columns
UPDATE users SET admin = admin WHERE upper(name) = 'NAME 5' RETURNING id
DELETE FROM jobs WHERE args @> '{"to": [{"id": 0}]}' RETURNING id
