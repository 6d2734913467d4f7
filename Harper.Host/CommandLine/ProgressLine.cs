namespace Harper.Host.CommandLine;

/// <summary>One line that shows how far a command is, and is gone at its end.</summary>
/// <param name="terminal">Null: nobody watches, and nothing is written.</param>
internal sealed class ProgressLine(TextWriter? terminal) : IDisposable
{
    private const int BarWidth = 30;
    private const string Erase = "\r\e[K";

    private string _shown = "";

    public static ProgressLine OnStandardError() => new(Console.IsErrorRedirected ? null : Console.Error);

    /// <param name="all">Null: it is not known.</param>
    public void Show(string what, long done = 0, long? all = null)
    {
        var part = all > 0 ? Math.Clamp((double)done / all.Value, 0, 1) : -1;
        var filled = (int)(part * BarWidth);
        var line = part < 0 ? what : $"{new string('█', filled)}{new string('░', BarWidth - filled)} {(int)(part * 100),3}% {what}";
        if (line != _shown) terminal?.Write(Erase + Terminal.Printable(_shown = line));
    }

    /// <summary>Makes room for other output.</summary>
    public void Clear()
    {
        if (_shown.Length > 0) terminal?.Write(Erase);
        _shown = "";
    }

    public void Dispose() => Clear();
}
