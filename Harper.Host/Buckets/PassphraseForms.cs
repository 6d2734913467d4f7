using System.Text;
using Harper.Core.Operations;
using Harper.Host.JavaScript.Engine;
using Microsoft.ClearScript;
using Microsoft.ClearScript.V8;

namespace Harper.Host.Buckets;

/// <summary>The ways in which Unicode spells one passphrase: <c>é</c> is one character, or <c>e</c> with a combining accent.</summary>
internal static class PassphraseForms
{
    /// <summary>The normal form (NFC), which seals new chains, and then those with which version 0.2 may have sealed one.</summary>
    public static IReadOnlyList<string> Of(string passphrase)
    {
        if (Ascii.IsValid(passphrase) || !HasV8()) return [passphrase];

        // The node runs with invariant globalization, where string.Normalize changes nothing. V8 has Unicode's tables.
        using var engine = new V8ScriptEngine();
        IcuData.ReleaseSource();
        var normalize = (ScriptObject)engine.Evaluate("(text, form) => text.normalize(form)");
        string[] forms = [(string)normalize.InvokeAsFunction(passphrase, "NFC"), passphrase, (string)normalize.InvokeAsFunction(passphrase, "NFD")];
        return [.. forms.Distinct(StringComparer.Ordinal)];
    }

    private static bool HasV8()
    {
        try
        {
            _ = V8Library.Find();
            return true;
        }
        catch (OperationError)
        {
            return false;
        }
    }
}
