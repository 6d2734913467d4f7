SET TimeZone = 'Europe/Paris'
SELECT timestamptz '2024-01-01-05'
SELECT timestamptz '2024-01-01 10:00+19'
SELECT timestamptz '2024-01-01 -05', timestamptz '2024-01-01+05', timestamptz '2024-01-01T10:00-15:59', timestamptz '20240101T101112-0330'
SELECT date 'March 5, 2024', date '5 mar 24', date '05-Mar-2024', date '3/5/2024', date '240305', date '2024.065', date 'J2460375'
SELECT timestamptz 'Tue, 05 Mar 2024 17:04:05 GMT', timestamptz 'Tue Mar 5 5:04:05.25 PM 2024 PST', timestamptz '2024-07-05 12:10am Asia/Tokyo'
SELECT time '7:15 pm', time '071530', time '07:15.5', time '2024-03-05 07:15 Asia/Tokyo', time '07:15 UTC'
SELECT time '07:15 Asia/Tokyo'
SELECT time '13:15 pm'
SELECT date '13/5/2024'
SELECT date 'March 2024'
SELECT date 'March 5 2024 2025 2026'
SET DateStyle = 'ISO, DMY'
CREATE VIEW due AS SELECT date '3/5/2024' AS a, date '13.05.24' AS b
SET DateStyle = 'ISO, YMD'
SELECT *, date '03/05/24' FROM due
SELECT interval '2 hours 3 hours'
SELECT interval '@ 2 hours @ 3 mins', interval 'P0.1Y0.1M0.1DT0.1S'
SET TIME ZONE 5.75
SHOW TimeZone
