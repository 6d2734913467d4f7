using Harper.Core.Operations;
using Harper.Core.Postgres;
using Harper.Core.Sql.Postgres;

namespace Harper.Actors.Postgres;

/// <summary>A statement with the types of its parameters and of its columns.</summary>
/// <param name="Columns">Null: it gives no rows, or was not described.</param>
internal sealed record PgPrepared(PgStatement Statement, PgType[] Types, PgField[]? Columns)
{
    /// <summary>Null if each execution binds the statement.</summary>
    public CachedText? Cached { get; set; }

    /// <summary>What the client sent, if <see cref="LiteralExtractor"/> made the parameters.</summary>
    public string? WithLiterals { get; init; }

    public string Text => WithLiterals ?? Statement.Text;

    public long Bytes => Statement.Bytes + (2L * Statement.Text.Length) + (8L * Types.Length) + (64L * (Columns?.Length ?? 0));

    /// <summary>The client reads values by the types that it was told, so these must still hold.</summary>
    public PgField[]? Checked(PgField[]? now)
    {
        if (Columns is null) return now;
        var areSame = Columns.Length == now!.Length;
        for (var index = 0; areSame && index < now.Length; index++) areSame = Columns[index].Type.Oid == now[index].Type.Oid;
        return areSame ? now
            : throw new OperationError(400, "cached plan must not change result type") { Sql = (PgError.NotServedState, null), Kind = "RevalidateCachedQuery" };
    }
}
