"""The first steps with a tool for Python, which the argument names. PGHOST and its kin name the server, and the current folder is empty."""
import asyncio
import datetime
import decimal
import pathlib
import sys


def with_psycopg() -> None:
    import psycopg

    with psycopg.connect() as db:
        db.execute("CREATE TABLE note (id serial PRIMARY KEY, num integer, price numeric(8, 2) DEFAULT 1.5, body text)")
        db.execute("INSERT INTO note (num, body) VALUES (%s, %s)", (100, "it's"))
        db.cursor().executemany("INSERT INTO note (num, price) VALUES (%s, %s)", [(n, decimal.Decimal(n) / 8) for n in (1, 2)])
        with db.cursor().copy("COPY note (num, body) FROM STDIN") as copy:
            copy.write_row((3, "copied"))
        db.commit()
        print(db.execute("SELECT * FROM note ORDER BY id", binary=True).fetchall())


def with_asyncpg() -> None:
    import asyncpg

    async def steps() -> None:
        db = await asyncpg.connect()
        await db.execute("CREATE TYPE mood AS ENUM ('sad', 'glad'); CREATE TABLE people (id serial PRIMARY KEY, name text, born date, mood mood, lucky int[])")
        await db.execute("INSERT INTO people (name, born, mood, lucky) VALUES ($1, $2, $3, $4)", "Bob", datetime.date(1984, 3, 1), "glad", [7, 13])
        async with db.transaction():
            await db.copy_records_to_table("people", records=[("Ann", datetime.date(1990, 1, 2))], columns=["name", "born"])
        print(await db.fetch("SELECT * FROM people WHERE born > $1 ORDER BY id", datetime.date(1980, 1, 1)))
        await db.close()

    asyncio.run(steps())


def with_pandas() -> None:
    import pandas
    import sqlalchemy

    engine = sqlalchemy.create_engine("postgresql+psycopg://")
    frame = pandas.DataFrame({"name": ["a", None], "size": [1.5, 2], "seen": pandas.to_datetime(["2024-01-31 10:00:00.123456", None]), "ok": [True, False]})
    for if_exists in ("fail", "replace", "append"):
        frame.to_sql("frame", engine, if_exists=if_exists)
    print(pandas.read_sql_table("frame", engine).sort_values("index").to_csv(index=False))


def with_sqlalchemy() -> None:
    import sqlalchemy as sa
    from sqlalchemy import orm

    class Base(orm.DeclarativeBase):
        pass

    class Account(Base):
        __tablename__ = "account"
        id: orm.Mapped[int] = orm.mapped_column(primary_key=True)
        name: orm.Mapped[str] = orm.mapped_column(sa.String(30), unique=True, comment="shown to others")
        kind: orm.Mapped[str] = orm.mapped_column(sa.Enum("guest", "member", name="kind"), server_default="guest")
        addresses: orm.Mapped[list["Address"]] = orm.relationship(cascade="all, delete-orphan")

    class Address(Base):
        __tablename__ = "address"
        __table_args__ = (sa.CheckConstraint("length(email) > 3", name="long_enough"),)
        id: orm.Mapped[int] = orm.mapped_column(primary_key=True)
        email: orm.Mapped[str] = orm.mapped_column(index=True)
        account_id: orm.Mapped[int] = orm.mapped_column(sa.ForeignKey("account.id", ondelete="CASCADE"))

    engine = sa.create_engine("postgresql+psycopg://")
    Base.metadata.create_all(engine)
    with orm.Session(engine) as session:
        session.add_all([Account(name=name, addresses=[Address(email=f"{name}@example.org")]) for name in ("ann", "bob")])
        session.commit()
        ann = session.scalars(sa.select(Account).where(Account.name == "ann").with_for_update()).one()
        ann.addresses[0].email = "ann@example.com"
        session.delete(session.get(Account, 2))
        session.commit()
        print(session.execute(sa.select(Account.id, Account.kind, Address.email).join(Address)).all())
    reflected = sa.MetaData()
    reflected.reflect(engine)
    for table in reflected.sorted_tables:
        print(sa.schema.CreateTable(table).compile(engine), sorted(index.name for index in table.indexes))
    Base.metadata.drop_all(engine)


def with_alembic() -> None:
    from alembic import command, config

    command.init(config.Config("alembic.ini"), "versions")
    settings = config.Config("alembic.ini")
    settings.set_main_option("sqlalchemy.url", "postgresql+psycopg2://")
    script = pathlib.Path("versions/env.py")
    template = script.read_text()
    columns = "sa.Column('id', sa.Integer, primary_key=True), sa.Column('name', sa.String(%d), nullable=False)"
    more = ", sa.Column('paid', sa.DateTime, index=True), sa.Column('boss', sa.ForeignKey('member.id', name='boss')), sa.UniqueConstraint('name', name='once')"
    for number, declared in enumerate((columns % 50, columns % 80 + more)):
        model = f"import sqlalchemy as sa; target_metadata = sa.MetaData(); sa.Table('member', target_metadata, {declared})"
        script.write_text(template.replace("target_metadata = None", model))
        command.revision(settings, "step", autogenerate=True, rev_id=f"r{number}")
        command.upgrade(settings, "head")
    command.check(settings)
    command.downgrade(settings, "base")


globals()["with_" + sys.argv[1]]()
print("done")
