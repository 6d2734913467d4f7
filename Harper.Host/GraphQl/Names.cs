namespace Harper.Host.GraphQl;

/// <summary>Hands out names that GraphQL allows, each once.</summary>
internal sealed class Names(params string[] taken)
{
    private readonly HashSet<string> _taken = [.. taken];

    /// <summary>Other characters become underscores, and a name that is taken gets one more at its end.</summary>
    public string Take(string wanted)
    {
        var name = string.Concat(wanted.Select(letter => char.IsAsciiLetterOrDigit(letter) ? letter : '_'));
        // Two underscores begin the names of GraphQL itself.
        if (name is ['_', '_', ..]) name = '_' + name.TrimStart('_');
        if (name is "" or "_" || char.IsAsciiDigit(name[0])) name = (name is "" or "_" ? "x" : "_") + name;
        while (!_taken.Add(name)) name += '_';
        return name;
    }
}
