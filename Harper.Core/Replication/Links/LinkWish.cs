namespace Harper.Core.Links;

/// <summary>How one end of a connection wants data to be sent.</summary>
/// <param name="Rate">Bytes a second; 0: no limit.</param>
/// <param name="IsFar">Only the dialler measures the round trip, so only its wish says this.</param>
internal readonly record struct LinkWish(LinkCompression Compression, long Rate, bool IsFar)
{
    /// <summary>Bytes are worth more than processor time on a link that is far or limited.</summary>
    public bool Packs => Compression == LinkCompression.Always || (Compression == LinkCompression.Auto && (IsFar || Rate > 0));

    /// <summary>What holds when both ends have said their wish: the lower limit, and a refusal of compression before a demand for it.</summary>
    public LinkWish And(LinkWish other) => new(
        (LinkCompression)Math.Max((int)Compression, (int)other.Compression),
        Rate > 0 && other.Rate > 0 ? Math.Min(Rate, other.Rate) : Math.Max(Rate, other.Rate),
        IsFar || other.IsFar);
}
