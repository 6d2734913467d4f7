-- An input function consumes its whole input or fails.
SELECT '1:30.5'::interval, '-1:30.5'::interval, '2 days 1:30.5'::interval, '1:30'::interval, '100:00:60'::interval, '1:002:003.25'::interval, '1 2:03'::interval, '1 2 hours'::interval, '1h30m'::interval, '@ 1 day, 2 hours ago'::interval, '1 day 5'::interval, '1.5 weeks'::interval, '- 1 day +2:00'::interval
SELECT 'P0001-02-03T04:05:06'::interval, 'P00010203T040506'::interval, 'P0001-02'::interval, 'P2'::interval, 'PT04:05'::interval, 'PT4'::interval, 'P1Y2M3W4DT5H6M7.5S'::interval, 'P-1.5Y'::interval, 'PT-1M'::interval, 'P1DT04:05:06'::interval, 'P0-0-1T1H'::interval, 'PT1e2S'::interval
SELECT '9000000000000.000001 seconds'::interval, '2562047788:00:54.775807'::interval, '1.1 years'::interval, '0.7 months'::interval, '1.0000005 s'::interval, '1-2 3 4:05:06'::interval
SELECT '00:90:00'::interval
SELECT '1:00:61'::interval
SELECT '1:234'::interval
SELECT '60:30.5'::interval
SELECT '1.5:30'::interval
SELECT '1:2:3:4'::interval
SELECT '1:2:3.4.5'::interval
SELECT '1.2.3 seconds'::interval
SELECT '1:30 5'::interval
SELECT 'P1H'::interval
SELECT 'PT1D'::interval
SELECT 'P1Y2'::interval
SELECT 'P1-2-3-4'::interval
SELECT 'P1D x'::interval
SELECT 'P'::interval
SELECT ''::interval
SELECT '3000000000 days'::interval
SELECT '99999999999999999999999999999999 s'::interval
SELECT 'a0ee-bc99-9c0b-4ef8-bb6d-6bb9-bd38-0a11'::uuid, '{A0EEBC999C0B4EF8BB6D6BB9BD380A11}'::uuid
SELECT '0xeebc99-9c0b-4ef8-bb6d-6bb9bd380a11'::uuid
SELECT '+0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11'::uuid
SELECT 'a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11x'::uuid
SELECT '{"a"b}'::text[]
SELECT '{a"b"}'::text[]
SELECT '{"a" "b"}'::text[]
SELECT '{a}b'::text[]
SELECT '{ "a" , b c,\"d,""}'::text[]
SELECT '\x01 02'::bytea
SELECT '\x0 1'::bytea
SELECT '\101'::"char", 'ab'::"char", '\1'::"char", 'é'::"char", '\303'::"char"
SELECT '1 2'::int
SELECT '1,000'::int
SELECT '1.0'::int
SELECT '1-'::int
SELECT '1.5x'::float8
SELECT '1,5'::float8
SELECT '1e'::float8
SELECT '1.2.3'::numeric
SELECT '1e'::numeric
SELECT 'true x'::bool
SELECT '1 2'::jsonb
SELECT '{} x'::jsonb
SELECT '1.2.3.4x'::inet
SELECT '1.2.3.4/8/8'::inet
SELECT '1.2.3.4.5'::inet
SELECT '::1%1'::inet
SELECT '0x1.1.1.1'::inet
SELECT '10:61'::time
SELECT '25:00'::time
SELECT 'today'::time
SELECT 'epoch'::time
SELECT 'allballs'::time
SELECT timestamp 'today 10:30' - current_date, timestamptz '10:30+02 tomorrow' - current_date, timestamptz '(now())' = now(), date 'now()' = current_date
-- A repeated statement is bound with placeholders, and still reports an invalid constant.
CREATE TABLE fee (amount numeric(5, 2))
INSERT INTO fee VALUES ('1.5')
INSERT INTO fee VALUES ('2.5')
INSERT INTO fee VALUES ('3.5')
INSERT INTO fee VALUES ('many')
INSERT INTO fee VALUES ('4.5')
