using Harper.Core.Sql.Postgres;

namespace Harper.Actors.Postgres;

/// <summary>A parsed statement with its variants for roles, settings and parameter types. Safe for any thread.</summary>
/// <param name="statement">Null for a text with extracted literals that does not parse.</param>
/// <param name="grow">Reports a change of its memory.</param>
internal sealed class CachedText(PgStatement? statement, long bytes, Action<long> grow)
{
    private const int MaxVariants = 64;
    private const long VariantBytes = 512;

    private readonly Lock _lock = new();
    private volatile CachedStatement[] _variants = [];
    private volatile bool _isEvicted;

    public PgStatement? Statement => statement;

    public bool IsEvicted => _isEvicted;

    /// <summary>Whether it was used since eviction last looked at it.</summary>
    public bool IsReferenced { get; set; }

    /// <summary>Returns null after eviction.</summary>
    public CachedStatement? VariantFor(in BindingScope scope, PgType[] types)
    {
        IsReferenced = true;
        return Find(scope, types) ?? Add(scope, types);
    }

    public void Evict()
    {
        lock (_lock)
        {
            _isEvicted = true;
            Replace([]);
            grow(-bytes);
        }
    }

    /// <summary>A bound statement keeps the schemas alive that it was bound with.</summary>
    public void EvictVariants()
    {
        if (_variants is []) return;
        lock (_lock) Replace([]);
    }

    private CachedStatement? Find(in BindingScope scope, PgType[] types)
    {
        foreach (var variant in _variants)
            if (variant.Scope.IsSameAs(scope) && variant.HasTypes(types)) return variant;
        return null;
    }

    private CachedStatement? Add(BindingScope scope, PgType[] types)
    {
        lock (_lock)
        {
            if (_isEvicted) return null;
            if (Find(scope, types) is { } known) return known;
            Replace([new CachedStatement(scope, [.. types], grow), .. _variants.Take(MaxVariants - 1)]);
            return _variants[0];
        }
    }

    private void Replace(CachedStatement[] variants)
    {
        foreach (var removed in _variants.Except(variants)) removed.Evict();
        grow(VariantBytes * (variants.Length - _variants.Length));
        _variants = variants;
    }
}
