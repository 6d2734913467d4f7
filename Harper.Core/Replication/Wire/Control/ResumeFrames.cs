using System.Collections.Immutable;
using Harper.Core.Commit;

namespace Harper.Core.Wire.Control;

/// <summary>Reads and writes <see cref="ControlFrame.Resume"/>.</summary>
internal static class ResumeFrames
{
    /// <summary>Keeps the message below 2 MB. Further contents are sent again.</summary>
    private const int MaxBlobs = 50_000;

    private const long Complete = -1;

    public static void Write(ControlWriter to, ControlFrame.Resume resume)
    {
        to.Message(ControlCommand.Resume, 3);
        to.Array(2 * Math.Min(resume.Blobs.Count, MaxBlobs));
        foreach (var (digest, offset) in resume.Blobs.OrderBy(blob => blob.Value).Take(MaxBlobs))
        {
            to.Bytes(Convert.FromHexString(digest));
            to.Integer(offset == BlobOffsets.Complete ? Complete : offset);
        }

        to.Integer(resume.WantsParts ? 1 : 0);
        to.Bytes(resume.CachedParts.Span);
    }

    public static ControlFrame.Resume Read(ref ControlReader reader, ref int left)
    {
        ControlFrameReader.Require(ref reader, ref left, "the blobs");
        var blobs = ImmutableDictionary.CreateBuilder<string, long>();
        var count = reader.ArrayHeader("the blobs");
        if (count % 2 != 0 || count > 2 * MaxBlobs) throw reader.Wrong("a list of digests and offsets");
        for (; count > 0; count -= 2)
        {
            var digest = Convert.ToHexStringLower(reader.Bytes("a digest"));
            var offset = reader.Integer("an offset", Complete);
            blobs[digest] = offset == Complete ? BlobOffsets.Complete : offset;
        }

        var wantsParts = ControlFrameReader.Integer(ref reader, ref left, "the kind of parts", 0) > 0;
        ControlFrameReader.Require(ref reader, ref left, "the cached parts");
        return new ControlFrame.Resume(blobs.ToImmutable(), wantsParts, reader.Bytes("the cached parts").ToArray());
    }
}
