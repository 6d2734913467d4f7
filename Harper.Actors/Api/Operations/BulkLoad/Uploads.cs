using Harper.Core.Operations;

namespace Harper.Actors.Operations.BulkLoad;

/// <summary>
/// The files that clients have sent and not imported yet. Each belongs to one user, and goes after an hour without use, or at the next start.
/// </summary>
internal sealed class Uploads(string folder, TimeProvider time)
{
    private const int MaxOfUser = 16, MaxOfAll = 256;

    private readonly Dictionary<string, Upload> _open = [];

    /// <exception cref="OperationError">429: too many are open.</exception>
    public Upload Begin(string? user, string? owner, string name)
    {
        lock (_open)
        {
            if (_open.Count >= MaxOfAll || _open.Values.Count(open => open.User == user) >= MaxOfUser)
                throw new OperationError(429, "Too many uploads are open: import them, remove them with delete_upload, or wait an hour");
            var id = Guid.NewGuid().ToString("N");
            return _open[id] = new Upload(id, user, name, Path.Combine(folder, "upload-" + id), time, Forget) { Owner = owner };
        }
    }

    /// <exception cref="OperationError">404: the user has no such upload.</exception>
    public Upload Require(string id, string? user)
    {
        lock (_open) return _open.GetValueOrDefault(id) is { } upload && upload.User == user ? upload : throw Upload.Gone();
    }

    private void Forget(Upload upload)
    {
        lock (_open) _open.Remove(upload.Id);
    }
}
