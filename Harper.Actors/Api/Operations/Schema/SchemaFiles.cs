using Harper.Core.Schema;
using Harper.Core.Storage;

namespace Harper.Actors.Operations.Schema;

/// <summary>A file in a component's folder that declares tables, or whose name looks as if it should.</summary>
/// <param name="Problem">Why the file is not read; null: it is read.</param>
public sealed record SchemaFile(string Path, string? Problem = null)
{
    private const long MaxBytes = 4 << 20;

    /// <summary>An unreadable file becomes a problem of the schema, like any other mistake in it.</summary>
    public DeclaredSchema Read(IGraphQlSchemaReader reader, CancellationToken cancellation = default)
    {
        cancellation.ThrowIfCancellationRequested();
        if (Problem is not null) return Unread(Problem);
        try
        {
            return new FileInfo(Path).Length <= MaxBytes ? reader.Read(File.ReadAllText(Path)) : Unread($"is larger than {MaxBytes >> 20} MiB and was skipped");
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return Unread(error.Message);
        }
    }

    private static DeclaredSchema Unread(string problem) => new([], [problem]) { Places = [new SchemaProblem(1, problem)], IsUnreadable = true };
}

/// <summary>Finds the schema files of components: <c>components/NAME/*.graphql</c>.</summary>
public static class SchemaFiles
{
    private const string Ending = ".graphql";

    public static IEnumerable<SchemaFile> Of(string componentsRoot) => !Directory.Exists(componentsRoot) ? [] :
    [
        .. Misplaced(componentsRoot),
        .. Directory.EnumerateDirectories(componentsRoot).Where(folder => Path.GetFileName(folder) != DiskFolders.LostAndFound)
            .Order(StringComparer.Ordinal).SelectMany(OfComponent),
    ];

    public static IEnumerable<SchemaFile> Misplaced(string componentsRoot) =>
        Named(componentsRoot).Select(file => new SchemaFile(file, $"is not read: a schema lies in the folder of its component, {Path.Combine(componentsRoot, "NAME", "schema.graphql")}"));

    public static IEnumerable<SchemaFile> OfComponent(string folder) =>
        Named(folder).Select(file => new SchemaFile(file, file.EndsWith(Ending, StringComparison.Ordinal) ? null : $"is not read: the names of schema files end in {Ending}"));

    private static IEnumerable<string> Named(string folder) => Directory.EnumerateFiles(folder).Where(IsSchema).Order(StringComparer.Ordinal);

    /// <summary>Also recognises the names that editors and downloads give to schema files, so that these files are reported.</summary>
    private static bool IsSchema(string file)
    {
        var name = Path.GetFileName(file);
        return name.EndsWith(Ending, StringComparison.OrdinalIgnoreCase) || name.EndsWith(Ending + ".txt", StringComparison.OrdinalIgnoreCase)
            || name.EndsWith(Ending + "s", StringComparison.OrdinalIgnoreCase) || name.EndsWith(".gql", StringComparison.OrdinalIgnoreCase);
    }
}
