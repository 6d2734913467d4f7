namespace Harper.Core.Vectors;

/// <summary>
/// Two sketches of each of some vectors: a bit for each number, and a byte for each number. A slot is written once, so readers need no lock. The bits and their
/// error follow RaBitQ (Gao and Long, 2024).
/// </summary>
internal sealed class SketchBlock(int width)
{
    public const int Slots = 256;

    /// <summary>The bits of so many vectors lie side by side, so that one instruction treats them all.</summary>
    public const int Lanes = 32;

    /// <summary>A vector that is shorter than this counts as all error.</summary>
    private const float Tiny = 1e-15f;

    public byte[][] Keys { get; } = new byte[Slots][];

    /// <summary>For each group of <see cref="Lanes"/> vectors and each eight numbers: a byte of signs from each vector.</summary>
    public byte[] Bits { get; } = new byte[Slots * width / 8];

    public sbyte[] Codes { get; } = new sbyte[Slots * width];

    /// <inheritdoc cref="SketchSpace.Place"/>
    public float[] Shares { get; } = new float[Slots];

    /// <summary>Turns the dot product of a target with the signs into an estimate of that with the vector.</summary>
    public float[] BitScales { get; } = new float[Slots];

    /// <summary>The standard deviation of that estimate, for a target of length 1.</summary>
    public float[] BitErrors { get; } = new float[Slots];

    public float[] CodeScales { get; } = new float[Slots];

    /// <summary>The length of what the bytes leave out, which bounds their error.</summary>
    public float[] CodeErrors { get; } = new float[Slots];

    /// <summary>The memory of one slot, without the bytes of its key.</summary>
    public static int SlotBytes(int width) => width + (width / 8) + 56;

    /// <param name="share">Null: the vector has no form, so every search reads its record.</param>
    public void Write(int slot, byte[] key, float? share, ReadOnlySpan<float> form)
    {
        (Keys[slot], Shares[slot]) = (key, share ?? float.NegativeInfinity);
        if (share is null) return;
        float square = 0, sum = 0, greatest = 0, rest = 0;
        foreach (var number in form)
            (square, sum, greatest) = (square + (number * number), sum + Math.Abs(number), float.MaxNative(greatest, Math.Abs(number)));
        var length = MathF.Sqrt(square);
        if (length < Tiny)
        {
            BitErrors[slot] = CodeErrors[slot] = 2 * Tiny;
            return;
        }

        // The sums of a scan come out as the even bytes and then the odd ones.
        var lane = slot % Lanes;
        var bits = Bits.AsSpan((slot / Lanes * Lanes * width / 8) + (lane < Lanes / 2 ? 2 * lane : (2 * lane) - Lanes + 1));
        var codes = Codes.AsSpan(slot * width, width);
        var (step, perStep) = (greatest / sbyte.MaxValue, sbyte.MaxValue / greatest);
        for (var i = 0; i < width; i++)
        {
            bits[i / 8 * Lanes] |= (byte)((~BitConverter.SingleToUInt32Bits(form[i]) >> 31) << (i % 8));
            var code = MathF.Round(form[i] * perStep);
            codes[i] = (sbyte)float.ConvertToIntegerNative<int>(code);
            rest += (form[i] - (code * step)) * (form[i] - (code * step));
        }
        var agreement = Math.Min(1, sum / length / MathF.Sqrt(width));
        BitScales[slot] = square / sum;
        BitErrors[slot] = length * ((MathF.Sqrt((1 - (agreement * agreement)) / (width - 1)) / agreement) + SketchSpace.Slack);
        (CodeScales[slot], CodeErrors[slot]) = (step, MathF.Sqrt(rest) + (length * SketchSpace.Slack));
    }
}
