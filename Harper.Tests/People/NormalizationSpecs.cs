using System.Globalization;
using System.Text;
using Harper.Core.SignIn;
using Harper.Core.Unicode;
using Harper.Host.JavaScript.Engine;
using Microsoft.ClearScript;
using Microsoft.ClearScript.V8;
using Xunit;

namespace Harper.Tests.People;

/// <summary>Release 0.3.0 normalized the passphrases of buckets with V8, so the results must be the same.</summary>
public sealed class NormalizationSpecs
{
    [Fact]
    public void Every_character_and_random_sequences_should_normalize_as_in_V8()
    {
        _ = V8Library.Find();
        using var engine = new V8ScriptEngine();
        var normalize = (ScriptObject)engine.Evaluate("(text, form) => text.normalize(form)");
        var characters = Enumerable.Range(1, 0x2FFFF).Where(Rune.IsValid).Select(point => new Rune(point))
            .Where(rune => Rune.GetUnicodeCategory(rune) != UnicodeCategory.OtherNotAssigned).ToList();
        var marks = characters.FindAll(rune => Rune.GetUnicodeCategory(rune) == UnicodeCategory.NonSpacingMark);

        foreach (var text in new[] { string.Concat(characters), string.Concat(marks), RandomText(new Random(1), 50_000) })
        {
            Assert.Equal((string)normalize.InvokeAsFunction(text, "NFD"), Normalization.ToNfd(text));
            Assert.Equal((string)normalize.InvokeAsFunction(text, "NFC"), Normalization.ToNfc(text));
        }
    }

    /// <summary>A session's token is accepted only if its user is canonical.</summary>
    [Fact]
    public void The_user_of_a_name_should_be_its_own_user()
    {
        var random = new Random(2);
        var users = Enumerable.Range(0, 20_000).Select(_ => PersonName.UserOf(RandomText(random, 3))).OfType<string>().ToList();

        Assert.NotEmpty(users);
        Assert.All(users, user => Assert.Equal(user, PersonName.UserOf(user)));
    }

    private static string RandomText(Random random, int length)
    {
        (int From, int To)[] ranges =
            [(0x41, 0x7B), (0xC0, 0x180), (0x300, 0x310), (0x300, 0x346), (0x391, 0x3CF), (0x1100, 0x11C3), (0x1E00, 0x2000), (0xAC00, 0xAC1D)];
        return string.Concat(random.GetItems(ranges, length).Select(range => (char)random.Next(range.From, range.To)));
    }
}
