using System.CommandLine;
using Harper.Core.Operations;
using Harper.Core.Rest;
using Harper.Host.CommandLine;
using Harper.Host.Components.Parts;

namespace Harper.Host.Development;

/// <summary><c>harper types</c>: prints the types of an application's tables for the TypeScript client. It needs no node.</summary>
internal static class TypesCommand
{
    public static Command Create()
    {
        var folder = new Argument<string>("FOLDER") { Description = "The application", DefaultValueFactory = _ => "." };
        var command = new Command("types", "Print the TypeScript types of the tables that an application exports.") { folder };
        command.SetAction((parsed, _) => CommandFailure.GuardAsync(async () =>
        {
            await Console.Out.WriteAsync(TypesOf(parsed.GetRequiredValue(folder), Console.Error)).ConfigureAwait(false);
            return 0;
        }, Console.Error));
        return command;
    }

    /// <exception cref="CommandFailure">A schema cannot be read, or exports no table.</exception>
    public static string TypesOf(string folder, TextWriter warnings)
    {
        if (!Directory.Exists(folder)) throw new CommandFailure($"{folder} is no folder: name that of an application");
        try
        {
            var manifest = new ComponentManifest(Path.GetFullPath(folder));
            manifest.Warnings.Clear();
            var tables = ComponentTables.Declared(manifest);
            foreach (var warning in manifest.Warnings) warnings.WriteLine($"warning: {warning}");
            return tables.Exists(table => table.Spec.Exported)
                ? TypeScriptTypes.Of(tables)
                : throw new CommandFailure($"no schema file in {manifest.Folder} exports a table: mark a type with @table @export");
        }
        catch (Exception failure) when (failure is OperationError or IOException or UnauthorizedAccessException)
        {
            throw new CommandFailure(failure.Message);
        }
    }
}
