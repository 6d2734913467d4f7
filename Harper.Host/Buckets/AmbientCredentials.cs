using Amazon.Runtime;
using Amazon.Runtime.Credentials;

namespace Harper.Host.Buckets;

/// <summary>The credentials that the SDK finds: in the environment, a profile, a web identity, or the role of the container or the machine.</summary>
internal sealed class AmbientCredentials : AWSCredentials, IDisposable
{
    private readonly SemaphoreSlim _resolving = new(1);
    private DefaultAWSCredentialsIdentityResolver _resolver = new();
    private volatile AWSCredentials? _found;

    /// <summary>Must run before each request.</summary>
    /// <param name="reloads">Reads a profile again. The SDK misses a change behind a symbolic link, which is how Kubernetes updates a secret.</param>
    public async Task ResolveAsync(bool reloads, CancellationToken cancellation)
    {
        await _resolving.WaitAsync(cancellation).ConfigureAwait(false);
        try
        {
            if (reloads)
            {
                _resolver.Dispose();
                _resolver = new();
            }

            _found = await _resolver.ResolveIdentityAsync(null, cancellation).ConfigureAwait(false);
        }
        finally
        {
            _resolving.Release();
        }
    }

    public override ImmutableCredentials GetCredentials() => _found!.GetCredentials();

    public override Task<ImmutableCredentials> GetCredentialsAsync() => _found!.GetCredentialsAsync();

    public void Dispose()
    {
        _resolver.Dispose();
        _resolving.Dispose();
    }
}
