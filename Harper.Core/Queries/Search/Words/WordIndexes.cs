using System.Collections.Immutable;
using Harper.Core.Commit;
using Harper.Core.Reading;
using Harper.Core.Schema;
using Harper.Core.Storage.Layout;

namespace Harper.Core.Search;

/// <summary>Matches the conditions on words with the indexes of words.</summary>
internal static class WordIndexes
{
    /// <summary>The smallest index that has the words of all the attributes; null: there is none.</summary>
    /// <param name="mayRead">The number of entries would tell a caller of words in an attribute that it may not read.</param>
    public static DeclaredIndex? For(TableDefinition table, ImmutableArray<string> attributes, Func<string, bool>? mayRead = null) => table.Indexes
        .Where(index => index.Recipe == DeclaredIndex.WordsRecipe
            && attributes.All(index.Attributes.Contains) && (mayRead is null || index.Attributes.All(mayRead)))
        .MinBy(index => index.Attributes.Length);

    /// <summary>Null: no index helps.</summary>
    public static DeclaredIndexes.Matched? Match(TableDefinition table, SearchCondition.Words condition, StretchSizes sizes, Func<string, bool>? mayRead)
    {
        if (condition.Sought.IsNegated || For(table, condition.Names, mayRead) is not { } index) return null;
        var stretches = StretchesOf(table, index, condition.Sought, sizes);
        var isOneRun = stretches is [{ IsPoint: true }];
        var isProven = isOneRun && condition.Names.Length == index.Attributes.Length
            && condition.Sought.Words is [{ Letters.Length: < WordEntries.MaxWordBytes }];
        return new DeclaredIndexes.Matched(
            index, new KeySource([condition], stretches, []), index.Attributes.Length, isOneRun ? stretches[0].From : null, IsBounded: false,
            isProven ? [condition] : []);
    }

    /// <summary>Stretches that name every record with the words. Where all words are needed, the entries of the rarest are enough.</summary>
    public static ImmutableArray<Stretch> StretchesOf(TableDefinition table, DeclaredIndex index, SoughtWords sought, StretchSizes sizes)
    {
        var start = StoreKeys.Attribute(DeclaredIndex.SpaceOf(table.Id), index.Id);
        var stretches = sought.Words.Select(word =>
            Of(WordEntries.Cut(word.Letters, isRun: word.Place == WordPlace.Anywhere), isWhole: word.Place == WordPlace.Whole)).ToList();
        if (sought.NeedsAll && stretches.Count > 1) stretches = [sizes.Smallest(stretches)];

        // A record with too many words has one entry with an empty value, and may match any condition.
        var odd = Of([], isWhole: true);
        return sizes.IsEmpty(odd) ? [.. stretches] : [.. stretches, odd];

        Stretch Of(ReadOnlySpan<byte> value, bool isWhole) => isWhole
            ? new(index.Name, [.. start, .. value, 0, 0], [.. start, .. value, 0, 1], Values: 1) { IsPoint = true, IsOfWords = true }
            : new(index.Name, [.. start, .. value], [.. start, .. value, 0xFF], Values: 1) { IsOfWords = true };
    }
}
