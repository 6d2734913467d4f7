"""Lists, reads and writes with psycopg, psycopg2, SQLAlchemy and pandas. PGHOST and its kin name the server."""
import datetime
import decimal
import io

import pandas
import psycopg
import psycopg2
import psycopg2.extras
import sqlalchemy
import sqlalchemy.orm

BORN = datetime.datetime(2020, 1, 5, 10, 0, 0, 250000, tzinfo=datetime.timezone.utc)
TABLES = "SELECT table_name FROM information_schema.tables WHERE table_schema = current_schema() AND table_name IN ('dog', 'breed') ORDER BY 1"


def with_psycopg() -> None:
    with psycopg.connect() as db:
        print(db.execute(TABLES).fetchall())
        for binary in (False, True):
            print(db.execute("SELECT * FROM dog WHERE id = ANY(%s) AND weight > %s ORDER BY id", ([1, 2, 3], 0.5), binary=binary).fetchall())
            values = (decimal.Decimal("1.50"), BORN, BORN.date(), datetime.timedelta(days=1, seconds=5), b"\x00\xff", None, 2**62)
            print(db.execute("SELECT %s, %s, %s, %s, %s, %s, %s", values, binary=binary).fetchall())
        db.execute("INSERT INTO dog (id, name, born) VALUES (%s, %s, %s)", (901, "C:\\", BORN))
        db.cursor().executemany("INSERT INTO dog (id, name) VALUES (%s, %s)", [(n, f"d{n}") for n in range(902, 912)])
        print(db.execute("SELECT count(*), max(born) FROM dog WHERE id > 900").fetchall())
        db.commit()
        try:
            db.execute("INSERT INTO dog (id) VALUES (912)")
            db.execute("INSERT INTO dog (id) VALUES (901)")
        except psycopg.errors.UniqueViolation as error:
            print(error.sqlstate)
            db.rollback()
        with db.cursor(name="pages") as cursor:
            cursor.execute("SELECT id FROM dog WHERE id > %s ORDER BY id", (900,))
            print(cursor.fetchmany(3), cursor.fetchall())
        with db.cursor().copy("COPY dog (id, name) FROM STDIN") as copy:
            copy.write_row((913, "tab\there"))
        with db.cursor().copy("COPY (SELECT id, name FROM dog WHERE id > 910 ORDER BY id) TO STDOUT") as copy:
            print(list(copy.rows()))
        print(db.execute("DELETE FROM dog WHERE id > 900").rowcount)


def with_psycopg2() -> None:
    with psycopg2.connect("") as db, db.cursor() as cursor:
        cursor.execute(TABLES)
        print(cursor.fetchall())
        cursor.execute("INSERT INTO dog (id, name, born, tags) VALUES (%s, %s, %s, %s) RETURNING *", (901, "a\\' OR 1=1 --\\", BORN, psycopg2.extras.Json([1])))
        print(cursor.fetchall(), cursor.statusmessage)
        psycopg2.extras.execute_values(cursor, "INSERT INTO dog (id, age) VALUES %s ON CONFLICT (id) DO UPDATE SET age = excluded.age", [(901, 3), (902, 4)])
        cursor.execute("SELECT id, name, age FROM dog WHERE id IN %s OR id = ANY(%s) ORDER BY id", ((901, 902), [1]))
        print(cursor.fetchall(), [(column.name, column.type_code) for column in cursor.description])
        text = io.StringIO()
        cursor.copy_expert("COPY breed TO STDOUT WITH CSV HEADER", text)
        print(text.getvalue())
        cursor.execute("DELETE FROM dog WHERE id > %s", (900,))


def with_pandas(driver: str) -> None:
    engine = sqlalchemy.create_engine(f"postgresql+{driver}://")
    inspector = sqlalchemy.inspect(engine)
    print("dog" in inspector.get_table_names(), "data" in inspector.get_schema_names(), inspector.get_view_names(), inspector.has_table("cat"))
    print(inspector.get_columns("dog"), inspector.get_pk_constraint("dog"), inspector.get_indexes("dog"), inspector.get_foreign_keys("dog"))
    frame = pandas.read_sql_table("dog", engine).sort_values("id")
    print(frame.to_csv(index=False), frame.dtypes)
    print(pandas.read_sql("SELECT breed, avg(weight), sum(age) FROM dog WHERE age > %(age)s GROUP BY 1 ORDER BY 1", engine, params={"age": 1}))
    print(pandas.DataFrame({"id": [901, 902], "name": ["a", None]}).to_sql("dog", engine, if_exists="append", index=False))
    dog = sqlalchemy.Table("dog", sqlalchemy.MetaData(), autoload_with=engine)
    with sqlalchemy.orm.Session(engine) as session, session.begin():
        session.execute(dog.update().where(dog.c.id == 901).values(age=dog.c.id + 1))
        print(session.execute(dog.select().where(dog.c.name.like("a%")).order_by(dog.c.id).limit(50)).all())
        print(session.execute(dog.delete().where(dog.c.id > 900)).rowcount)


with_psycopg()
with_psycopg2()
with_pandas("psycopg")
with_pandas("psycopg2")
