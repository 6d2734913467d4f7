-- The first steps with psql. The tables stay, and have one of each thing that a dump must carry.
CREATE TYPE sky AS ENUM ('clear', 'cloudy');
CREATE TABLE city (name varchar(80) PRIMARY KEY, code char(3) UNIQUE, founded smallint CHECK (founded > 0), tags text[] DEFAULT '{}');
CREATE TABLE weather (city varchar(80) REFERENCES city ON DELETE CASCADE, low int, high int, rain real, day date, sky sky DEFAULT 'clear', CHECK (low <= high));
CREATE SEQUENCE ticket START 100 INCREMENT 10;
CREATE TABLE "Station" (
    id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY, number serial, ticket int DEFAULT nextval('ticket'), token uuid, height numeric(7, 2) NOT NULL DEFAULT 0,
    seen timestamptz, state varchar(8) DEFAULT 'new' CHECK (state IN ('new', 'old')), more jsonb, UNIQUE (number, state));
CREATE TABLE reading (station bigint REFERENCES "Station" DEFERRABLE INITIALLY DEFERRED, at timestamp(3), raw bytea, PRIMARY KEY (station, at));
CREATE INDEX ON weather (city, day DESC);
CREATE UNIQUE INDEX one_spelling ON city (lower(name)) WHERE founded IS NOT NULL;
CREATE VIEW wet AS SELECT city, day FROM weather WHERE rain > 0;
COMMENT ON TABLE city IS 'Where it''s measured';
COMMENT ON COLUMN weather.rain IS 'In inches';
INSERT INTO city VALUES ('Oslo', 'OSL', 1040, '{north,"by sea"}'), ('Rome', NULL, NULL, DEFAULT);
INSERT INTO weather VALUES ('Oslo', 46, 50, 0.25, '1994-11-27'), ('Rome', 43, 57, 0, '1994-11-29');
INSERT INTO "Station" (token, height, seen, more) VALUES ('a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11', 12.5, '2024-02-29 12:00:00.123456Z', '{"a": [1]}');
INSERT INTO reading VALUES (1, '2024-02-29 12:00:00.1234', '\x00ff');
UPDATE weather SET high = high - 2 WHERE day > '1994-11-28';
SELECT city, max(low), (high + low) / 2 AS middle FROM weather GROUP BY 1, 3 ORDER BY 1;
TABLE wet;
\d
\d city
\d+ weather
\d "Station"
\d reading
\d ticket
\di
\dT
\echo done
