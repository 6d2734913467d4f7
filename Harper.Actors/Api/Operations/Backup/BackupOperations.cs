using System.Globalization;
using Harper.Actors.Data;
using Harper.Actors.Databases;
using Harper.Actors.Jobs;
using Harper.Actors.Platforms;
using Harper.Core.Identity;
using Harper.Core.Operations;
using Harper.Core.Positions;
using Harper.Core.Time;

namespace Harper.Actors.Operations.Backup;

/// <summary><c>get_backup</c> sends one database or all of them while the node runs; <c>create_backup</c> writes the same into a file of this node.</summary>
/// <param name="folder">Where <c>create_backup</c> writes (<c>storage.backupPath</c>).</param>
public sealed class BackupOperations(IDatabaseDirectory databases, IJobs jobs, IClock clock, NodeName self, string folder) : IOperationFamily
{
    internal const string AllDatabases = "*";

    public IEnumerable<OperationEntry> Entries =>
    [
        OperationEntry.Of("get_backup", OperationAccess.SuperUser, call => Parse(call, "data"), Get),
        OperationEntry.Of("create_backup", OperationAccess.SuperUser, call => Parse(call, AllDatabases), Create),
    ];

    /// <summary>Names the file of a backup so that the backups of a database sort by time.</summary>
    public static string FileName(string node, string database, DateTime time) =>
        Platform.Current.FileNameFor(node) + string.Create(
            CultureInfo.InvariantCulture, $"-{(database == AllDatabases ? "all" : DatabaseFolders.Encode(new DatabaseName(database)))}-{time:yyyyMMdd'T'HHmmss'Z'}.tar");

    private string Parse(OperationCall call, string otherwise)
    {
        foreach (var part in (string[])["table", "tables"])
            if (call.Fields.Has(part)) throw OperationError.Bad($"'{part}' is not possible: a backup holds whole databases");
        var name = call.Fields.Text("database") ?? call.Fields.Text("schema") ?? otherwise;
        if (name != AllDatabases) databases.Require(new DatabaseName(name), 404);
        if (name == AllDatabases && databases.Closed.ToList() is [var closed, ..])
            throw new OperationError(503, $"A backup of all databases would lack '{closed}', so save the others by name. {databases.WhyClosed(closed)}");
        foreach (var database in Chosen(name)) database.RequireReplica(ReplicaUse.Copy);
        return name;
    }

    private IEnumerable<IDatabaseHandle> Chosen(string name) =>
        databases.All.Where(database => name == AllDatabases || database.Name.Value == name).OrderBy(database => database.Name.Value, StringComparer.Ordinal);

    private DateTime Now => DateTime.UnixEpoch.AddMilliseconds(clock.NowMs);

    private ValueTask<OperationAnswer> Get(string name, OperationCall call, CancellationToken cancellation) => ValueTask.FromResult(
        new OperationAnswer(400, writer => OperationAnswer.Error(OperationError.Bad("a backup is sent over HTTP only")).Write(writer))
        {
            File = new FileAnswer(FileName(self.Value, name, Now), (to, end) => BackupArchive.WriteAsync(Chosen(name), to, end)),
        });

    private async ValueTask<OperationAnswer> Create(string name, OperationCall call, CancellationToken cancellation) =>
        await OperationAnswer.AsJobAsync(jobs, call, async (_, end) =>
        {
            var file = Path.Combine(folder, FileName(self.Value, name, Now));
            await WriteFileAsync(file, to => BackupArchive.WriteAsync(Chosen(name), to, end)).ConfigureAwait(false);
            return $"backup written to {file}";
        }).ConfigureAwait(false);

    /// <summary>The file gets its name only when it is whole. Only its owner can read it, because it holds password hashes.</summary>
    public static async Task WriteFileAsync(string file, Func<Stream, Task> write)
    {
        var part = file + ".part";
        var options = new FileStreamOptions { Mode = FileMode.Create, Access = FileAccess.ReadWrite, BufferSize = 1 << 20 };
        try
        {
            var to = Platform.Current.CreatePrivateFile(part, options);
            await using (to.ConfigureAwait(false))
            {
                await write(to).ConfigureAwait(false);
                to.Flush(flushToDisk: true);
            }

            Platform.Current.ReplaceFile(part, file);
        }
        catch
        {
            File.Delete(part);
            throw;
        }
    }
}
