"""The later pages of Django or Alembic, as the argument says. PGHOST and its kin name the server, and the current folder is empty."""
import os
import sys
from collections.abc import Callable


def take(*steps: Callable[[], object]) -> None:
    """Takes each step, also after one has failed."""
    for place, step in enumerate(steps):
        try:
            print(place, step())
        except Exception as error:
            print(place, "failed:", error)


def with_alembic() -> None:
    import sqlalchemy as sa
    from alembic import autogenerate, migration, operations
    from sqlalchemy.dialects import postgresql as pg

    model = sa.MetaData()
    sa.Table("team", model, sa.Column("id", sa.BigInteger, sa.Identity(start=5), primary_key=True), comment="who", schema="org")
    member = sa.Table(
        "member", model, sa.Column("id", sa.Integer, sa.Sequence("member_ids", schema="org"), primary_key=True),
        sa.Column("team", sa.ForeignKey("org.team.id", name="of_team", ondelete="SET NULL")), sa.Column("age", sa.String, server_default="1"),
        sa.Column("kind", sa.Enum("a", "b", name="kind", schema="org"), server_default="a"), sa.Column("tags", pg.ARRAY(sa.Text)),
        sa.Column("more", pg.JSONB), sa.Column("next", sa.Integer, sa.Computed("id + 1")), sa.Index("by_age", sa.text("lower(age)")))
    with sa.create_engine("postgresql+psycopg://", isolation_level="AUTOCOMMIT").connect() as db:
        context = migration.MigrationContext.configure(db, opts={"include_schemas": True, "compare_server_default": True})
        op = operations.Operations(context)
        take(
            lambda: (op.execute(sa.schema.CreateSchema("org")), model.create_all(db), model.create_all(db)),
            lambda: autogenerate.compare_metadata(context, model),
            lambda: op.bulk_insert(member, [{"tags": ["x"], "more": {"a": 1}}, {"tags": [], "more": {}}]),
            lambda: db.execute(sa.select(member.c.next).where(member.c.tags.any_() == "x", member.c.more["a"].as_integer() == 1)).all(),
            lambda: (op.drop_index("by_age"), op.alter_column("member", "age", server_default=None)),
            lambda: op.alter_column("member", "age", type_=sa.Integer, postgresql_using="age::integer", new_column_name="years", comment="old"),
            lambda: op.execute("ALTER TYPE org.kind ADD VALUE 'c'"),
            lambda: op.create_index("by_years", "member", ["years"], postgresql_concurrently=True, postgresql_include=["kind"], if_not_exists=True),
            lambda: op.create_check_constraint("adult", "member", sa.column("years") > 0) and None,
            lambda: (op.drop_constraint("of_team", "member"), op.rename_table("team", "crew", schema="org"), op.drop_table_comment("crew", schema="org")),
            lambda: sorted(change[0] for change in autogenerate.compare_metadata(context, model)),
            lambda: [getattr(sa.inspect(db), "get_" + what)("member") for what in ("columns", "indexes", "check_constraints", "table_options")],
            lambda: [getattr(sa.inspect(db), "get_" + what)("org") for what in ("enums", "domains", "multi_columns")],
            lambda: (op.drop_table("crew", schema="org"), model.drop_all(db), op.execute(sa.schema.DropSchema("org"))))


def with_django() -> None:
    import django
    from django.conf import settings

    settings.configure(DATABASES={"default": {"ENGINE": "django.db.backends.postgresql", "NAME": os.environ["PGDATABASE"]}})
    django.setup()
    from django.contrib.postgres import fields, operations
    from django.db import connection, migrations as m, models as d
    from django.db.migrations.state import ProjectState
    from django.db.models import functions as f

    states, applied = [ProjectState()], []

    def migrate(*changes: m.operations.base.Operation, atomic: bool = True) -> Callable[[], None]:
        def run() -> None:
            one = m.Migration("step", "shop")
            one.operations, one.atomic = changes, atomic
            with connection.schema_editor(atomic=atomic) as editor:
                after = one.apply(states[-1].clone(), editor)
            states.append(after)
            applied.append(one)
        return run

    def reverse() -> None:
        for one, before in reversed(list(zip(applied, states))):
            with connection.schema_editor(atomic=one.atomic) as editor:
                one.unapply(before, editor)

    def rows(model: str) -> d.QuerySet:
        return states[-1].apps.get_model("shop", model).objects.order_by("id")

    def key() -> tuple[str, d.Field]:
        return "id", d.AutoField(primary_key=True)

    def described() -> object:
        with connection.cursor() as cursor:
            return sorted(connection.introspection.get_constraints(cursor, "shop_novel").items()), connection.introspection.get_sequences(cursor, "shop_novel")

    take(
        migrate(m.CreateModel("Author", [key(), ("name", d.CharField(max_length=9, unique=True))]), m.CreateModel("Book", [
            key(), ("title", d.SlugField()), ("pages", d.CharField(max_length=5, null=True)), ("author", d.ForeignKey("shop.Author", d.CASCADE))])),
        lambda: rows("Book").create(title="tea", author=rows("Author").create(name="ann")).id,
        migrate(m.AlterField("Author", "id", d.BigAutoField(primary_key=True)), m.AlterField("Book", "pages", d.IntegerField(default=3))),
        migrate(m.AddField("Book", "fans", d.ManyToManyField("shop.Author", related_name="+")), m.RenameModel("Book", "Novel")),
        migrate(m.RenameField("Novel", "author", "writer"), m.AlterField("Novel", "title", d.TextField(db_index=True, db_comment="as printed"))),
        migrate(
            m.AddField("Novel", "at", d.DateTimeField(db_default=f.Now())), m.AddField("Novel", "rest", d.DurationField(null=True)),
            m.AddField("Novel", "tags", fields.ArrayField(d.CharField(max_length=5), default=list)), m.AddField("Novel", "more", d.JSONField(default=dict)),
            m.AddField("Novel", "sheets", d.GeneratedField(expression=d.F("pages") / 2, output_field=d.IntegerField(), db_persist=True))),
        migrate(
            m.AddConstraint("Novel", d.UniqueConstraint(f.Lower("title"), name="once", condition=d.Q(pages__gt=0))),
            m.AddConstraint("Novel", d.CheckConstraint(condition=d.Q(title__regex="^[a-z]"), name="small")), m.AlterModelTableComment("Novel", "sold"),
            m.AlterOrderWithRespectTo("Novel", "writer")),
        migrate(operations.AddIndexConcurrently("Novel", d.Index(fields=["-pages"], name="long")), m.RenameIndex("Novel", "longest", "long"), atomic=False),
        migrate(m.RunPython(lambda apps, _: apps.get_model("shop", "Novel").objects.update(tags=["a"], more={"a": [1]}), m.RunPython.noop)),
        described,
        lambda: rows("Novel").bulk_update(list(rows("Novel")), ["title", "tags", "more", "rest"]),
        lambda: len(rows("Author").bulk_create([rows("Author").model(name="ann")], update_conflicts=True, update_fields=["name"], unique_fields=["name"])),
        lambda: list(rows("Author").annotate(n=d.Count("novel", filter=d.Q(novel__tags__overlap=["a"])), s=d.StdDev("novel__pages")).values_list("n", "s")),
        lambda: list(rows("Novel").annotate(r=d.Window(f.Rank(), order_by="pages"), m=f.TruncMonth("at")).filter(r=1, more__has_key="a").values_list("r")),
        lambda: list(rows("Novel").values_list(f.JSONObject(t="title"), f.LPad(f.Cast("pages", d.TextField()), 3), f.Reverse("title"))),
        lambda: list(rows("Novel").filter(at__week_day__gt=0, at__time__gte="00:00", tags__len=1, tags__0_1=["a"], more__a__0=1).values_list("id")),
        reverse,
        connection.introspection.table_names)


globals()["with_" + sys.argv[1]]()
print("done")
