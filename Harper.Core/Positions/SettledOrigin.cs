namespace Harper.Core.Positions;

/// <summary>
/// Which changes of an origin were here at the last settlement (rule 33). The vector of today would claim too much: an original's commit may show after later
/// ones.
/// </summary>
/// <param name="Through">The origin's version in the vector at that moment, as far as it was settled.</param>
/// <param name="Cursor">The origin itself repeats nothing below this position; infinite for one of ours.</param>
/// <param name="Aged">The newest version whose receipt was removed for its age.</param>
internal readonly record struct SettledOrigin(double Through, double Cursor, double Aged);
