namespace Harper.Core.Positions;

/// <summary>
/// Which changes of an origin were here at the last settlement (rule 33). The vector of today would claim too much: an original's commit may show after later
/// ones.
/// </summary>
/// <param name="Through">The origin's version in the vector at that moment, as far as it was settled.</param>
/// <param name="Cursor">What the origin itself sends from below this position counts as new; infinite for one that never had a cursor.</param>
/// <param name="Aged">The newest version whose receipt was removed for its age.</param>
internal readonly record struct SettledOrigin(double Through, double Cursor, double Aged)
{
    /// <summary>The cursor never falls, because new changes lie below it once the origin's clock was set back.</summary>
    /// <param name="position">0: there is none.</param>
    public SettledOrigin WithCursor(double position) =>
        this with { Cursor = Math.Max(position, double.IsFinite(Cursor) ? Cursor : 0) is > 0 and var highest ? highest : double.PositiveInfinity };
}
