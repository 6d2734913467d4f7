-- A varchar or a text that references a char is compared without its trailing spaces.
CREATE TABLE code (id char(4) PRIMARY KEY, n int, UNIQUE (n, id)); INSERT INTO code VALUES ('a', 1), ('b', 2), ('c', 3), ('d', 4)
CREATE TABLE tag (id varchar(9) PRIMARY KEY REFERENCES code ON DELETE CASCADE ON UPDATE CASCADE)
INSERT INTO tag VALUES ('a'), ('a '), ('a       '), ('b  ')
INSERT INTO tag VALUES (' a')
INSERT INTO tag VALUES ('z ')
SELECT id, length(id) FROM tag ORDER BY 1
DELETE FROM code WHERE id = 'a'; UPDATE code SET id = 'e' WHERE id = 'b'; SELECT id, length(id) FROM tag
CREATE TABLE note (n int, id text); INSERT INTO note VALUES (3, 'c     '), (4, NULL)
ALTER TABLE note ADD FOREIGN KEY (n, id) REFERENCES code (n, id)
DELETE FROM code WHERE id = 'c'
ALTER TABLE note RENAME id TO code
DELETE FROM code WHERE id = 'c'
INSERT INTO note VALUES (4, 'd '); DELETE FROM code WHERE id = 'd'
ALTER TABLE code ALTER id TYPE varchar(4)
UPDATE note SET code = 'c' WHERE n = 3
ALTER TABLE code ALTER id TYPE varchar(4)
INSERT INTO tag VALUES ('d ')
ALTER TABLE code ALTER id TYPE char(4)
INSERT INTO tag VALUES ('d ')
DELETE FROM code WHERE id = 'd'; SELECT id FROM tag
