using System.Text.Json;
using Harper.Core.Values;

namespace Harper.Core.Json;

/// <summary>What the reader does with an attribute that a client sent.</summary>
public enum AttributeTreatment : byte
{
    /// <summary>The value is stored as it is.</summary>
    Keep,

    /// <summary>The attribute is left out, because the node assigns it or it may not be set.</summary>
    Skip,

    /// <summary>Written by <see cref="IAttributePolicy.Write"/>, which checks or converts it.</summary>
    Convert,
}

/// <summary>A table's rules for reading its attributes from JSON: types, required values, and attributes that the node assigns.</summary>
public interface IAttributePolicy
{
    /// <summary>Called once per attribute and place in a record, since the reader remembers the answer. Throws to refuse the attribute.</summary>
    AttributeTreatment TreatmentOf(string attribute);

    /// <summary>
    /// Writes exactly one value for the attribute. The reader stands on the first token of its JSON value and must be left on the last.
    /// <see cref="JsonValueReader"/> writes a value unchanged. Throws to refuse the value.
    /// </summary>
    void Write(string attribute, ref Utf8JsonReader json, RecordBuffer values);
}
