using Harper.Core.Sql.Postgres;

namespace Harper.Core.Schema;

internal sealed class BooleanDescriptor() : TypeDescriptor(TypeFamily.Boolean, new(16, 1000, "bool", "boolean", 1, 'B', PgForm.Truth))
{
    public override bool FitsIndex => false;

    public override string PlainType(ColumnType type) => "Boolean";

    public override bool Narrows(ColumnType type) => false;
}
