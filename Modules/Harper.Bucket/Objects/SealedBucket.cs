using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using Harper.Core.Buckets;

namespace Harper.Actors.Buckets;

/// <summary>A bucket whose objects are written and read through their <see cref="ObjectSeal"/>.</summary>
/// <param name="passphrases">The forms of one passphrase. The first seals new chains.</param>
internal sealed class SealedBucket(IBucket objects, params IReadOnlyList<string> passphrases) : IDisposable
{
    private const int ReadsAtOnce = 4, MostTries = 4;

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(250);

    private readonly ConcurrentDictionary<string, ObjectSeal> _seals = new();
    private long _puts, _putBytes;

    public IBucket Objects => objects;

    /// <summary>Keeps what was fetched and found whole, for a restore that is begun again.</summary>
    public IBucket? Cache { get; init; }

    public long Puts => Interlocked.Read(ref _puts);

    public long PutBytes => Interlocked.Read(ref _putBytes);

    public static InvalidDataException Missing(string name) => new($"the object {name} is missing");

    public ArraySegment<byte> Close(string name, ReadOnlyMemory<byte> content) =>
        SealOf(name).Close(name, content.Span, RandomNumberGenerator.GetBytes(ObjectSeal.SaltBytes));

    public byte[] Open(string name, byte[] bytes) => SealOf(name).Open(name, bytes);

    public async Task PutAsync(string name, ArraySegment<byte> closed, CancellationToken cancellation)
    {
        await objects.PutAsync(name, closed, cancellation).ConfigureAwait(false);
        Interlocked.Increment(ref _puts);
        Interlocked.Add(ref _putBytes, closed.Count);
    }

    /// <summary>Outlasts a short failure, because a whole base may depend on this object.</summary>
    public async Task WriteAsync(string name, ReadOnlyMemory<byte> content, CancellationToken cancellation)
    {
        var closed = Close(name, content);
        for (var tries = 1; ; tries++)
        {
            try
            {
                await PutAsync(name, closed, cancellation).ConfigureAwait(false);
                return;
            }
            catch (IOException) when (tries < MostTries)
            {
                await Task.Delay(Pause * tries * tries, cancellation).ConfigureAwait(false);
            }
        }
    }

    /// <summary>Also an object that is archived exists.</summary>
    public async Task<bool> HasAsync(string name, CancellationToken cancellation)
    {
        try
        {
            return await objects.GetAsync(name, cancellation).ConfigureAwait(false) is not null;
        }
        catch (InvalidDataException)
        {
            return true;
        }
    }

    /// <exception cref="InvalidDataException">The object is missing, archived, cut or changed.</exception>
    public async Task<byte[]> ReadAsync(string name, CancellationToken cancellation)
    {
        try
        {
            if (Cache is not null && await Cache.GetAsync(name, cancellation).ConfigureAwait(false) is { } kept) return Open(name, kept);
        }
        catch (InvalidDataException)
        {
            // A loss of power has torn the file.
        }

        var bytes = await objects.GetAsync(name, cancellation).ConfigureAwait(false) ?? throw Missing(name);
        var content = Open(name, bytes);
        if (Cache is not null) await Cache.PutAsync(name, bytes, cancellation).ConfigureAwait(false);
        return content;
    }

    /// <summary>Reads objects in order, some of them ahead.</summary>
    public async IAsyncEnumerable<byte[]> ReadAsync(IEnumerable<string> names, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var ahead = new Queue<Task<byte[]>>();
        try
        {
            foreach (var name in names)
            {
                ahead.Enqueue(ReadAsync(name, cancellation));
                if (ahead.Count == ReadsAtOnce) yield return await ahead.Dequeue().ConfigureAwait(false);
            }

            while (ahead.Count > 0) yield return await ahead.Dequeue().ConfigureAwait(false);
        }
        finally
        {
            await ((Task)Task.WhenAll(ahead)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    public void Dispose() => objects.Dispose();

    private ObjectSeal SealOf(string name) => _seals.GetOrAdd(ObjectNames.ChainOf(name), chain => new ObjectSeal(passphrases, chain));
}
