-- Tables and indexes of the kinds that web frameworks and job queues create. @rows is the size of each table.
CREATE TYPE plan AS ENUM ('free', 'team', 'enterprise')
CREATE TABLE users (id bigint PRIMARY KEY, account_id bigint, email varchar(255), name text, admin bool, plan plan, balance numeric, token bytea, meta jsonb, tags text[], created_at timestamp(6), deleted_at timestamp(6))
INSERT INTO users SELECT i, i % 4, 'User' || i || '@example.com', 'name ' || i, i % 2000 = 0, CASE WHEN i % 2000 = 1 THEN 'enterprise' ELSE 'free' END::plan, i * 1.25, ('\x' || md5(i::text))::bytea, jsonb_build_object('ref', 'r' || i, 'rank', i, 'kind', 'person', 'f' || i % 2000, true), ARRAY['all', 't' || i], timestamp '2024-01-01' + i * interval '1 minute', CASE WHEN i % 10 = 0 THEN timestamp '2025-01-01' END FROM generate_series(1, @rows) i
CREATE UNIQUE INDEX users_email ON users (lower(email)) WHERE deleted_at IS NULL
CREATE INDEX users_name ON users (upper(name) text_pattern_ops)
CREATE INDEX users_recent ON users (account_id, created_at DESC)
CREATE INDEX users_admin ON users (admin)
CREATE INDEX users_plan ON users (plan)
CREATE INDEX users_balance ON users (balance)
CREATE INDEX users_token ON users (token)
CREATE INDEX users_ref ON users (account_id, (meta->>'ref'))
CREATE INDEX users_rank ON users (((meta->>'rank')::int) DESC NULLS LAST)
CREATE INDEX users_meta ON users USING gin (meta)
CREATE INDEX users_tags ON users USING gin (tags)
CREATE VIEW members AS SELECT * FROM users WHERE deleted_at IS NULL
CREATE TABLE jobs (id bigint PRIMARY KEY, user_id bigint, queue text, priority int, run_at timestamptz, locked_at timestamptz, fetched_at timestamptz, state text, key varchar(100), score float8, args jsonb)
CREATE INDEX jobs_ready ON jobs (priority, run_at) WHERE locked_at IS NULL AND state = 'ready'
CREATE INDEX jobs_failed ON jobs (id) WHERE state IN ('failed', 'dead')
CREATE INDEX jobs_fetch ON jobs (fetched_at NULLS FIRST, queue, id)
CREATE INDEX jobs_queue ON jobs (queue, priority, run_at)
CREATE INDEX jobs_score ON jobs (key, score)
CREATE INDEX jobs_user ON jobs (user_id)
CREATE INDEX jobs_run ON jobs (run_at)
CREATE INDEX jobs_args ON jobs USING gin (args jsonb_path_ops)
INSERT INTO jobs SELECT i, nullif(i, 777), 'q' || i % 3, i % 5, timestamptz '2024-01-01 00:00+00' + i * interval '1 second', NULL, CASE WHEN i < @rows / 2 THEN timestamptz '2024-01-01 00:00+00' END, CASE WHEN i % 2000 = 7 THEN 'failed' WHEN i > @rows / 2 THEN 'ready' ELSE 'done' END, 'set:' || i % 2, i, jsonb_build_object('to', jsonb_build_array(jsonb_build_object('id', i))) FROM generate_series(1, @rows) i
CREATE TABLE invites (id int PRIMARY KEY, email text, tags text[])
INSERT INTO invites SELECT i, 'USER' || i * 7 || '@example.com', ARRAY['t' || i] FROM generate_series(1, 5) i
