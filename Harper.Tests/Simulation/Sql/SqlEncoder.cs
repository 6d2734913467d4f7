using System.Text;
using System.Text.RegularExpressions;
using static Harper.Tests.Postgres.PgProbe;

namespace Harper.Tests.Simulation;

internal enum SqlProtocol
{
    Simple,
    Extended,

    /// <summary>The literals become parameters of a named statement, which the connection prepares once.</summary>
    Prepared,
}

/// <summary>Encodes the statements of one connection as protocol messages.</summary>
internal sealed partial class SqlEncoder
{
    private const int IntegerType = 23, TextType = 25;

    private readonly Dictionary<string, string> _names = [];
    private string? _parsing;

    public byte[] Encode(SqlStatement statement, SqlProtocol protocol)
    {
        var sql = statement.Text;
        _parsing = null;
        if (statement.Input is { } rows) return [.. Message('Q', sql), .. Message('d', Encoding.UTF8.GetBytes(rows)), .. Message('c')];
        if (protocol == SqlProtocol.Simple || sql.Contains(';')) return Message('Q', sql);
        if (protocol == SqlProtocol.Prepared && sql.Split(' ')[0] is "SELECT" or "INSERT" or "UPDATE" or "DELETE") return EncodePrepared(sql);
        return [.. Message('P', "", sql, (short)0), .. Execute("", [])];
    }

    /// <summary>Called for ParseComplete. A statement whose preparation has failed is prepared again.</summary>
    public void OnParsed()
    {
        if (_parsing is not null) _names.Add(_parsing, NextName());
    }

    [GeneratedRegex(@"'[^']*'|\b\d+\b")]
    private static partial Regex Literals();

    private static byte[] Execute(string name, List<string> literals)
    {
        var values = literals.Select(literal => Encoding.UTF8.GetBytes(literal.Trim('\''))).SelectMany(bytes => new object[] { bytes.Length, bytes });
        return [.. Message('B', ["", name, (short)0, (short)literals.Count, .. values, (short)0]), .. Message('E', "", 0), .. Message('S')];
    }

    private string NextName() => $"s{_names.Count}";

    private byte[] EncodePrepared(string sql)
    {
        List<string> literals = [];
        var text = Literals().Replace(sql, literal =>
        {
            literals.Add(literal.Value);
            return $"${literals.Count}";
        });
        if (_names.TryGetValue(text, out var name)) return Execute(name, literals);
        _parsing = text;
        var types = literals.Select(literal => (object)(literal[0] == '\'' ? TextType : IntegerType));
        return [.. Message('P', [NextName(), text, (short)literals.Count, .. types]), .. Execute(NextName(), literals)];
    }
}
