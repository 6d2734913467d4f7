namespace Harper.Bench.Joins;

/// <summary>Thirty joins as applications and their mappers send them, in PostgreSQL's SQL. Each has an order that leaves no ties.</summary>
internal static class FilmQueries
{
    private const string Cast = "credit c JOIN person p ON p.id = c.person_id";
    private const string Tags = "tag t JOIN keyword k ON k.id = t.keyword_id";
    private const string Makers = "made m JOIN company co ON co.id = m.company_id";

    public static string[] All =>
    [
        $"SELECT p.name, j.name, c.billing FROM {Cast} JOIN job j ON j.id = c.job_id WHERE c.film_id = 1234 ORDER BY c.billing, c.id",
        $"SELECT f.title, f.year, p.name FROM {Cast} JOIN film f ON f.id = c.film_id WHERE p.name LIKE '%son 1234' ORDER BY f.year, c.id",
        "SELECT k.name, count(*), avg(f.rating), max(f.votes) FROM film f JOIN kind k ON k.id = f.kind_id GROUP BY k.name ORDER BY 1",
        $"SELECT p.id, p.name, count(*) AS n FROM {Cast} GROUP BY p.id, p.name ORDER BY n DESC, p.id LIMIT 20",
        $"SELECT f.id, f.title FROM {Tags} JOIN film f ON f.id = t.film_id WHERE k.word = 'river-31' AND f.year > 2000 ORDER BY f.id, t.id",
        $"""
        SELECT co.country, count(DISTINCT f.id), avg(f.rating) FROM {Makers} JOIN film f ON f.id = m.film_id WHERE f.year BETWEEN 1990 AND 1999
          GROUP BY co.country ORDER BY 1
        """,
        $"""
        SELECT min(f.title), min(p.name), count(*) FROM {Cast} JOIN film f ON f.id = c.film_id JOIN job j ON j.id = c.job_id JOIN made m ON m.film_id = f.id
          JOIN company co ON co.id = m.company_id JOIN tag t ON t.film_id = f.id JOIN keyword k ON k.id = t.keyword_id
          WHERE j.name = 'director' AND co.country = 'fr' AND k.word LIKE 'ghost%' AND f.year > 2005
        """,
        """
        SELECT p.name, count(*) AS n FROM credit own JOIN credit other ON other.film_id = own.film_id AND other.person_id <> own.person_id
          JOIN person p ON p.id = other.person_id WHERE own.person_id = 77 GROUP BY p.name ORDER BY n DESC, 1 LIMIT 10
        """,
        "SELECT f.year, count(*) FROM film f LEFT JOIN tag t ON t.film_id = f.id WHERE t.id IS NULL GROUP BY f.year ORDER BY 1",
        "SELECT count(*) FROM person p WHERE p.country = 'se' AND NOT EXISTS (SELECT 1 FROM credit c WHERE c.person_id = p.id AND c.job_id = 3)",
        $"""
        SELECT count(*) FROM film f WHERE f.rating > 9 OR EXISTS (SELECT 1 FROM {Makers} WHERE m.film_id = f.id AND upper(co.name) LIKE 'WAR%')
        """,
        $"SELECT f.id, (SELECT string_agg(k.word, ', ' ORDER BY k.word) FROM {Tags} WHERE t.film_id = f.id) FROM film f WHERE f.year = 2025 ORDER BY f.id",
        """
        SELECT f.id, top.person_id, top.fee FROM film f, LATERAL (SELECT c.person_id, c.fee FROM credit c WHERE c.film_id = f.id AND c.fee IS NOT NULL
          ORDER BY c.fee DESC, c.id LIMIT 3) top WHERE f.year = 2020 ORDER BY 1, 3 DESC, 2
        """,
        $"""
        SELECT f.id, f.title, people.list FROM film f LEFT JOIN LATERAL (SELECT json_agg(json_build_object('name', p.name, 'part', c.part) ORDER BY c.id)
          AS list FROM {Cast} WHERE c.film_id = f.id) people ON true WHERE f.id BETWEEN 1000 AND 1100 ORDER BY f.id
        """,
        """
        SELECT count(*), sum(c.fee) FROM credit c JOIN film f ON f.id = c.film_id WHERE f.year = 2015
          AND c.fee > (SELECT avg(other.fee) FROM credit other WHERE other.film_id = c.film_id)
        """,
        $"""
        SELECT p.country, sum(CASE WHEN p.gender = 'f' THEN c.fee ELSE 0 END), sum(CASE WHEN p.gender = 'm' THEN c.fee ELSE 0 END),
          sum(CASE WHEN c.billing <= 3 THEN 1 ELSE 0 END) FROM {Cast} GROUP BY p.country ORDER BY 1
        """,
        """
        SELECT f.id, f.title, (SELECT count(*) FROM credit c WHERE c.film_id = f.id) AS credits, (SELECT count(*) FROM tag t WHERE t.film_id = f.id) AS tags
          FROM film f WHERE f.kind_id = 2 ORDER BY f.votes DESC, f.id LIMIT 25 OFFSET 50
        """,
        $"""
        SELECT f.id, f.title FROM film f WHERE f.id IN (SELECT t.film_id FROM {Tags} WHERE k.word LIKE 'storm-1%')
          AND f.id NOT IN (SELECT m.film_id FROM {Makers} WHERE co.country = 'us') ORDER BY f.id LIMIT 100
        """,
        """
        SELECT year, title, place FROM (SELECT f.year, f.title, row_number() OVER (PARTITION BY f.year ORDER BY f.votes DESC, f.id) AS place
          FROM film f JOIN kind k ON k.id = f.kind_id WHERE k.name = 'movie') ranked WHERE place <= 3 ORDER BY year, place
        """,
        $"""
        SELECT DISTINCT ON (p.id) p.id, f.title, f.year FROM {Cast} JOIN film f ON f.id = c.film_id WHERE p.born = 1970 AND f.year IS NOT NULL
          ORDER BY p.id, f.year DESC, f.id
        """,
        "SELECT f.title, first.title FROM film f JOIN film first ON first.id = f.sequel_of WHERE f.rating > first.rating + 4 ORDER BY f.id",
        """
        WITH busy AS (SELECT person_id, count(*) AS n, sum(fee) AS earned FROM credit GROUP BY person_id HAVING count(*) >= 30)
          SELECT p.country, count(*), max(busy.n), sum(busy.earned) FROM busy JOIN person p ON p.id = busy.person_id GROUP BY p.country ORDER BY 1
        """,
        """
        SELECT f.id, f.title, c.id, p.name FROM (SELECT * FROM film WHERE year = 2010 ORDER BY title LIMIT 20) f LEFT JOIN credit c ON c.film_id = f.id
          LEFT JOIN person p ON p.id = c.person_id ORDER BY f.title, c.id
        """,
        $"SELECT c.film_id, c.id, p.name FROM {Cast} WHERE c.film_id IN ({string.Join(", ", Enumerable.Range(1, 50).Select(place => place * 37))}) ORDER BY 2",
        $"""
        SELECT f.year, sum(CASE WHEN EXISTS (SELECT 1 FROM {Tags} WHERE t.film_id = f.id AND lower(k.word) LIKE 'love%') THEN 1 ELSE 0 END), count(*)
          FROM film f WHERE f.year >= 2015 GROUP BY f.year ORDER BY 1
        """,
        """
        SELECT p.id, p.name, (SELECT f.title FROM credit c JOIN film f ON f.id = c.film_id WHERE c.person_id = p.id AND f.year IS NOT NULL
          ORDER BY f.year DESC, f.id LIMIT 1) FROM person p WHERE p.born = 1980 ORDER BY p.id
        """,
        $"""
        SELECT p.name FROM {Cast} JOIN film f ON f.id = c.film_id WHERE f.year = 1999 AND c.job_id = 3
          INTERSECT SELECT p.name FROM {Cast} WHERE c.job_id = 4 AND c.billing = 1 ORDER BY 1
        """,
        $"""
        SELECT k.word, count(*) AS n, avg(f.rating) FROM {Tags} JOIN film f ON f.id = t.film_id WHERE f.rating >= 7 GROUP BY k.word HAVING count(*) > 5
          ORDER BY n DESC, k.word LIMIT 30
        """,
        $"""
        SELECT f.id, f.title FROM film f WHERE f.title ILIKE '%Silver Ghost%'
          OR f.id IN (SELECT c.film_id FROM {Cast} WHERE p.name ILIKE 'nora fox 1%') ORDER BY f.votes DESC, f.id LIMIT 20
        """,
        """
        SELECT co.name, count(*) AS n, count(DISTINCT c.person_id) FROM company co JOIN made m ON m.company_id = co.id JOIN credit c ON c.film_id = m.film_id
          WHERE co.country = 'nz' AND coalesce(m.note, 'production') = 'production' GROUP BY co.name ORDER BY n DESC, 1 LIMIT 10
        """,
    ];
}
