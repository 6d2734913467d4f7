using System.Runtime.InteropServices;

namespace Harper.Bench.Rivals;

/// <summary>
/// A connection with one prepared statement, through PostgreSQL's own C library. Npgsql spins while it waits for an answer, and so took as much CPU as both
/// servers from the two cores that they share.
/// </summary>
internal sealed partial class PostgresStatement : IDisposable
{
    private const string Library = "libpq.so.5";
    private const int CommandOk = 1;
    private const int TuplesOk = 2;

    private readonly nint _connection;

    public PostgresStatement(string server, string statement)
    {
        _connection = PQconnectdb(server);
        Check(PQprepare(_connection, "load", statement, 0, 0));
    }

    /// <summary>False: a query found no row.</summary>
    /// <exception cref="BenchFailure">The statement failed.</exception>
    public bool Run(string[] values) => Check(PQexecPrepared(_connection, "load", values.Length, values, 0, 0, 0));

    public void Dispose() => PQfinish(_connection);

    private bool Check(nint result)
    {
        var (status, rows) = (PQresultStatus(result), PQntuples(result));
        PQclear(result);
        if ((status, rows) is not ((CommandOk, _) or (TuplesOk, <= 1)))
            throw new BenchFailure($"PostgreSQL responded with status {status} and {rows} rows: {Marshal.PtrToStringUTF8(PQerrorMessage(_connection))}");
        return status == CommandOk || rows == 1;
    }

    [LibraryImport(Library, StringMarshalling = StringMarshalling.Utf8)]
    private static partial nint PQconnectdb(string server);

    [LibraryImport(Library, StringMarshalling = StringMarshalling.Utf8)]
    private static partial nint PQprepare(nint connection, string name, string statement, int count, nint types);

    [LibraryImport(Library, StringMarshalling = StringMarshalling.Utf8)]
    private static partial nint PQexecPrepared(nint connection, string name, int count, [In] string[] values, nint lengths, nint formats, int resultFormat);

    [LibraryImport(Library)]
    private static partial int PQresultStatus(nint result);

    [LibraryImport(Library)]
    private static partial int PQntuples(nint result);

    [LibraryImport(Library)]
    private static partial nint PQerrorMessage(nint connection);

    [LibraryImport(Library)]
    private static partial void PQclear(nint result);

    [LibraryImport(Library)]
    private static partial void PQfinish(nint connection);
}
