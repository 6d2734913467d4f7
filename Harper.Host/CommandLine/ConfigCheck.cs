using Harper.Actors.Operations.Schema;
using Harper.Core.Configuration;
using Harper.Host.Composition;
using Harper.Host.Configuration;
using Harper.Host.Schema;

namespace Harper.Host.CommandLine;

/// <summary>
/// <c>harper config check [FILE]</c>: shows what a configuration means, where each value comes from, and what would keep a node from starting with it, in the
/// words of the start. Starts nothing and changes nothing.
/// </summary>
internal static class ConfigCheck
{
    /// <param name="arguments">A file, and flags as a start takes them.</param>
    public static int Run(IReadOnlyList<string> arguments, TextWriter output)
    {
        var (file, flags) = Split(arguments);
        if (file is null || File.Exists(file)) return Run(HarperConfigLoader.OfThisProcess(flags), file, output);
        output.WriteLine($"There is no file {file}.");
        return 2;
    }

    /// <summary>The file is the first argument that belongs to no flag.</summary>
    internal static (string? File, IReadOnlyList<string> Flags) Split(IReadOnlyList<string> arguments)
    {
        string? file = null;
        var flags = new List<string>();
        for (var i = 0; i < arguments.Count; i++)
        {
            if (file is null && !arguments[i].StartsWith("--", StringComparison.Ordinal))
            {
                file = arguments[i];
                continue;
            }
            flags.Add(arguments[i]);
            if (arguments[i].StartsWith("--", StringComparison.Ordinal) && !arguments[i].Contains('=') && i + 1 < arguments.Count) flags.Add(arguments[++i]);
        }
        return (file, flags);
    }

    internal static int Run(HarperConfigLoader loader, string? file, TextWriter output)
    {
        var report = loader.Load(file);
        var shown = report.Entries.Where(entry => entry.Node is not null).ToList();
        var width = shown.Max(entry => entry.Path.Length);
        foreach (var entry in shown)
            output.WriteLine($"{entry.Path.PadRight(width)}  {entry.Shown}{(entry.Understood is { } understood ? $" = {understood}" : "")}  ({entry.Source})");
        output.WriteLine();
        if (report.Config is { } config) Summarize(config, output);
        foreach (var warning in report.Warnings) output.WriteLine("warning: " + warning);
        if (report.Config is { } valid)
            foreach (var schema in SchemaFiles.Of(valid.ComponentsRoot))
                foreach (var problem in schema.Read(new GraphQlSchemaReader()).Places) output.WriteLine($"warning: {schema.Path}: {problem}");
        foreach (var error in report.Errors) output.WriteLine("error: " + error);
        var obstacles = report.Config is { } meant ? StartObstacles.Find(meant) : [];
        foreach (var obstacle in obstacles) output.WriteLine("error: " + obstacle);
        var count = report.Errors.Length + obstacles.Count;
        var needs = loader.FirstAdministrator is (null, _) or (_, null) && report.Config is { } first && StartObstacles.IsFirstStart(first)
            ? ", once HDB_ADMIN_USERNAME and HDB_ADMIN_PASSWORD are given for its first start" : "";
        output.WriteLine(count == 0 ? $"A node with this configuration would start{needs}." : $"A node with this configuration would not start: {count} error{(count == 1 ? "" : "s")}.");
        return count == 0 ? 0 : 1;
    }

    private static void Summarize(HarperConfig config, TextWriter output)
    {
        output.WriteLine($"file           {config.FilePath}{(File.Exists(config.FilePath) ? "" : " (does not exist yet)")}");
        output.WriteLine($"root           {config.RootPath}{(Directory.Exists(config.RootPath) ? "" : " (does not exist yet)")}");
        output.WriteLine($"node name      {config.NodeName}");
        var listeners = config.Listeners;
        output.WriteLine($"listens on     {(listeners.IsEmpty ? "nothing" : string.Join(", ", listeners.Select(listener => $"{listener.Name} {listener.Address}")))}");
        var membership = ConfiguredMembership.Of(config);
        output.WriteLine($"known as       {membership.Url ?? "nothing: no other node can connect"}");
        var routes = membership.CreateRouteParser().Parse(membership.Routes).Routes;
        output.WriteLine($"connects to    {(routes.IsEmpty ? "no node" : string.Join(", ", routes.Select(route => route.Url.ToString().TrimEnd('/'))))}");
        output.WriteLine($"replicates     {(config.Replication.Databases is { } databases ? databases.IsEmpty ? "nothing" : string.Join(" | ", databases.Select(database => database.Name)) : "every database")}");
        if (config.Get<string>(ConfigCatalogue.BackupSchedule) is { Length: > 0 } schedule)
        {
            var (cron, time) = (new CronSchedule(schedule), DateTime.UtcNow);
            output.WriteLine($"next backups   {string.Join(", ", Enumerable.Range(0, 3).Select(_ => $"{time = cron.Next(time):u}"))}");
        }
        output.WriteLine();
    }
}
