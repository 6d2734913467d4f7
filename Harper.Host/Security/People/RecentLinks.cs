namespace Harper.Host.Security.People;

/// <summary>Remembers signed links for a while, because a browser downloads a file again for each new URL.</summary>
internal sealed class RecentLinks
{
    private const int MaxChars = 2 << 20;

    /// <summary>The share of the requested lifetime that a reused link may lack.</summary>
    private const double MaxShortfall = 0.1;

    private readonly Lock _gate = new();
    private readonly Dictionary<string, (string Signature, long Ends)> _links = [];
    private int _chars;

    /// <param name="ends">When a new link would expire. A reused one never outlasts that.</param>
    public (string Signature, long Ends)? Find(string request, long ends, double now)
    {
        var earliest = ends - ((ends - now) * MaxShortfall);
        lock (_gate) return _links.TryGetValue(request, out var link) && link.Ends >= earliest && link.Ends <= ends ? link : null;
    }

    public void Add(string request, string signature, long ends)
    {
        lock (_gate)
        {
            if (_chars >= MaxChars)
            {
                _links.Clear();
                _chars = 0;
            }

            _links[request] = (signature, ends);
            _chars += request.Length + signature.Length;
        }
    }
}
