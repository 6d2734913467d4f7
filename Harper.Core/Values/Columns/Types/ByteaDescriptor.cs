using Harper.Core.Sql.Postgres;

namespace Harper.Core.Schema;

internal sealed class ByteaDescriptor() : TypeDescriptor(TypeFamily.Bytea, new(17, 1001, "bytea", null, -1, 'U', PgForm.Bytes))
{
    public override string PlainType(ColumnType type) => "Bytes";

    public override bool Narrows(ColumnType type) => false;

    public override bool HasKeyOrder(ColumnType type) => false;
}
