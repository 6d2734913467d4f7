using Harper.Core.Keys;

namespace Harper.Core.Operations.Writes;

/// <summary>Generates keys for records without one (R-DAT-05). Two nodes never generate the same key.</summary>
public interface IKeySource
{
    RecordKey Next();
}

/// <summary>Draws keys that no record can have yet.</summary>
internal interface IRandomKeys : IKeySource;

/// <summary>Counts through this node's range of numbers, and passes over the keys that it knows to be taken.</summary>
internal interface ICountedKeys : IKeySource
{
    /// <summary>Makes the next key one that is free now, also if records were written with keys of their own since the last look.</summary>
    void LookAgain();
}
