using System.Globalization;
using System.Text;
using Harper.Core.Operations;
using Harper.Core.Schema;
using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Postgres;

/// <summary>Chooses the names that PostgreSQL gives to what a statement leaves unnamed. Later migrations drop things by these names.</summary>
internal static class ObjectNames
{
    private const int ChosenBytes = 63, MaxBytes = 200;

    private static readonly string[] SystemColumns = ["ctid", "xmin", "xmax", "cmin", "cmax", "tableoid", TableDeclaration.HiddenKey];

    /// <summary>Such as <c>orders_customer_id_fkey</c>, and <c>orders_customer_id_fkey1</c> if that is taken.</summary>
    public static string Chosen(string table, IEnumerable<string> columns, string label, Func<string, bool> isTaken)
    {
        var middle = string.Join('_', columns);
        return Numbered(label).Select(suffix => Fitted(table, middle, suffix)).First(name => !isTaken(name));
    }

    /// <summary>The second of two equal names gets a number.</summary>
    public static List<string> Distinct(IEnumerable<string> names)
    {
        List<string> distinct = [];
        foreach (var name in names) distinct.Add(Numbered(name).First(one => !distinct.Contains(one)));
        return distinct;
    }

    public static IEnumerable<string> OfConstraints(TableDeclaration table) => table.OwnChecks.Select(check => check.Name)
        .Concat(table.ForeignKeys.Select(key => key.Name))
        .Concat(table.Indexes.Where(index => index.Role is IndexRole.UniqueConstraint or IndexRole.PrimaryKey).Select(index => index.Name));

    /// <summary>The names of tables and databases also stand in paths and files.</summary>
    public static string Checked(string name) =>
        name is "." or ".." || Encoding.UTF8.GetByteCount(name) > MaxBytes || name.Any(letter => letter is '/' or '`' || char.IsControl(letter))
            ? throw PgError.NotServed($"the name \"{SqlText.Short(name)}\"", $"a name has at most {MaxBytes} bytes, and no slash or backtick")
            : name;

    public static string CheckedColumn(string name) =>
        SystemColumns.Contains(name) ? throw PgError.Of("42701", $"column name \"{name}\" conflicts with a system column name")
        : AttributeNames.Problem(name) is { } problem ? throw PgError.NotServed($"the column name \"{SqlText.Short(name)}\"", problem) : name;

    private static IEnumerable<string> Numbered(string name) =>
        Enumerable.Range(0, int.MaxValue).Select(number => number == 0 ? name : name + number.ToString(CultureInfo.InvariantCulture));

    /// <summary>The longer of the first two parts is cut until all fit.</summary>
    private static string Fitted(string first, string middle, string label)
    {
        var (one, other) = (Encoding.UTF8.GetByteCount(first), Encoding.UTF8.GetByteCount(middle));
        while (one + other + label.Length + (middle.Length == 0 ? 1 : 2) > ChosenBytes)
        {
            if (one > other) one--;
            else other--;
        }

        return middle.Length == 0 ? $"{Cut(first, one)}_{label}" : $"{Cut(first, one)}_{Cut(middle, other)}_{label}";
    }

    public static string Cut(string name, int bytes) => string.Concat(name.EnumerateRunes().TakeWhile(letter => (bytes -= letter.Utf8SequenceLength) >= 0));
}
