-- A real PostgreSQL reads and writes the tables of steps.sql through postgres_fdw. The variables host, user and password name their server.
CREATE EXTENSION postgres_fdw;
CREATE SERVER other FOREIGN DATA WRAPPER postgres_fdw OPTIONS (host :'host', dbname :'database');
CREATE USER MAPPING FOR CURRENT_USER SERVER other OPTIONS (user :'user', password :'password');
CREATE TYPE public.sky AS ENUM ('clear', 'cloudy');
IMPORT FOREIGN SCHEMA public LIMIT TO (city, weather) FROM SERVER other INTO public;
SELECT * FROM city JOIN weather ON city = name ORDER BY name;
INSERT INTO city (name, founded) VALUES ('Bern', 1191);
UPDATE city SET founded = founded + 1 WHERE name = 'Bern' RETURNING *;
DELETE FROM city WHERE name = 'Bern';
SELECT count(*) FROM city;
\echo done
