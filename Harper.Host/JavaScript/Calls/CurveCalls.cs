using Harper.Host.JavaScript.Engine;
using Org.BouncyCastle.Asn1.X9;
using Org.BouncyCastle.Crypto.EC;
using Org.BouncyCastle.Math;
using Org.BouncyCastle.Math.EC;
using Org.BouncyCastle.Security;
using Org.BouncyCastle.Utilities;

namespace Harper.Host.JavaScript.Calls;

/// <summary>The arithmetic of elliptic curves for <c>createECDH</c>.</summary>
internal sealed class CurveCalls : IHostCalls
{
    public void AddTo(Dictionary<string, HostCall> host)
    {
        host["curveSecret"] = (in a) => NewSecret(a.GetString(0));
        host["curvePoint"] = (in a) => PublicKey(a.GetString(0), a.Bytes(1), a.IsTruthy(2));
        host["curveShared"] = (in a) => SharedSecret(a.GetString(0), a.Bytes(1), a.Bytes(2));
    }

    private static X9ECParameters Curve(string name) => CustomNamedCurves.GetByName(name == "prime256v1" ? "secp256r1" : name);

    private static byte[] NewSecret(string name) => BigIntegers.AsUnsignedByteArray(
        BigIntegers.CreateRandomInRange(BigInteger.One, Curve(name).N.Subtract(BigInteger.One), new SecureRandom()));

    private static byte[] PublicKey(string name, byte[] secret, bool isCompressed) => Times(name, Curve(name).G, secret).GetEncoded(isCompressed);

    /// <summary>Decoding refuses a point that is not on the curve.</summary>
    private static byte[] SharedSecret(string name, byte[] secret, byte[] other) =>
        Times(name, Curve(name).Curve.DecodePoint(other), secret).AffineXCoord.GetEncoded();

    private static ECPoint Times(string name, ECPoint point, byte[] secret) =>
        new BigInteger(1, secret) is { SignValue: > 0 } number && number.CompareTo(Curve(name).N) < 0 && !point.IsInfinity
            ? point.Multiply(number).Normalize()
            : throw new ArgumentException("The key is not valid for this curve");
}
