using Harper.Actors.Operations.Sql;
using Harper.Core.Postgres;
using Harper.Core.Sql.Postgres;

namespace Harper.Actors.Postgres;

/// <summary>The rows of a statement. It holds the statement's snapshot until it is disposed.</summary>
internal sealed class StatementResult(PgSession session, PgPrepared prepared) : IAsyncDisposable
{
    private SqlHost? _catalogHost;

    /// <summary>Null for a SELECT, whose tag counts the rows that were sent.</summary>
    public string? Tag { get; set; }

    public PgField[]? Columns { get; set; }

    /// <summary>Decodes parameters and prints values. Few types need the catalog for that, so its host is opened on demand.</summary>
    public PgContext Context
    {
        get => field ??= new(OpenCatalogHost, session.Transaction.Settings, session.Transaction.Began);
        set;
    }

    /// <summary>The version of the session's temporary tables that it keeps in memory.</summary>
    public TemporaryObjects? Temporary { get; set; }

    public SqlHost? Host { get; set; }

    public BoundStatement? Bound { get; set; }

    // The rows come from one of these three.
    public object?[][] Buffered { get; set; } = [];

    public PointLookup? Lookup { get; set; }

    public IAsyncEnumerator<object?[]>? Streamed { get; set; }

    /// <summary>How many of the buffered rows have been passed.</summary>
    public int Position { get; set; }

    public bool IsOpen { get; private set; } = true;

    /// <summary>Returns null after the last row. A row is valid until the next call.</summary>
    public ValueTask<object?[]?> NextAsync()
    {
        if (Streamed is not null) return NextAsync(Streamed);
        if (Lookup is not { } lookup) return new(Position < Buffered.Length ? Buffered[Position++] : null);
        Lookup = null;
        return NextAsync(lookup);
    }

    public ValueTask DisposeAsync()
    {
        if (!IsOpen) return default;
        var streamed = Streamed;
        (IsOpen, Streamed, Lookup, Buffered) = (false, null, null, []);
        if (streamed is not null) return DisposeAsync(streamed);
        Release();
        return default;
    }

    private static async ValueTask<object?[]?> NextAsync(IAsyncEnumerator<object?[]> rows) =>
        await rows.MoveNextAsync().ConfigureAwait(false) ? rows.Current : null;

    private static async ValueTask<object?[]?> NextAsync(PointLookup lookup) =>
        await lookup.FindAsync().ConfigureAwait(false) is { } row ? lookup.Project(row) : null;

    private async ValueTask DisposeAsync(IAsyncEnumerator<object?[]> streamed)
    {
        try
        {
            await streamed.DisposeAsync().ConfigureAwait(false);
        }
        finally
        {
            Release();
        }
    }

    private void Release()
    {
        _catalogHost?.Dispose();
        Host?.Dispose();
        Bound?.Dispose();
    }

    private SqlHost OpenCatalogHost()
    {
        _catalogHost = session.HostOf(prepared.Text, default);
        _catalogHost.EndReading();
        return _catalogHost;
    }
}
