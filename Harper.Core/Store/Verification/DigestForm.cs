namespace Harper.Core.Verification;

/// <summary>What a digest covers (rule 26).</summary>
public enum DigestForm
{
    /// <summary>Key, stamp and canonical value of all rows, deleted ones included. Used between our nodes.</summary>
    Full,

    /// <summary>
    /// Key and canonical value of rows that exist. Used when an original is in the cluster, since it keeps neither true origins nor all tombstones.
    /// </summary>
    Values,
}
