namespace Harper.Core.Storage;

/// <summary>The intact part of a damaged store, opened in a folder of its own.</summary>
/// <param name="IsReadable">False: some entries cannot be read, and reading them throws.</param>
/// <param name="DoubtfulRows">Keys of rows in the unreadable parts of the write-ahead log, as far as they can be made out.</param>
public sealed record StoreRemains(IOrderedStore Store, bool IsReadable, IReadOnlyList<StoreDamage> Damage, IReadOnlyList<byte[]> DoubtfulRows);
