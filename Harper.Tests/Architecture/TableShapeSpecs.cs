using System.Text.RegularExpressions;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Architecture;

/// <summary>Where the kind of a table may be named (ADR 19).</summary>
public sealed partial class TableShapeSpecs
{
    /// <summary>The folders of one kind each, and those in which a layer chooses its part of the policy.</summary>
    private static readonly string[] Folders = ["Residency", "Routing", "Borders", "Agreement", "Policies"];

    /// <summary>These files read, hold, store, announce or describe a definition with all its members.</summary>
    private static readonly string[] Definitions =
    [
        "AnnouncedTable.cs", "CreateTableArguments.cs", "DatabaseCatalog.cs", "GraphQlTable.cs", "SchemaAnnouncement.cs", "SchemaEdit.cs", "TableCodec.cs",
        "TableDefinition.cs", "TableDescription.cs", "TableOptionMembers.cs",
    ];

    [Fact]
    public void General_code_should_ask_the_policy_instead_of_testing_the_kind_of_a_table()
    {
        var tests = (
            from path in Repository.ServerSources()
            let parts = Repository.Relative(path).Split('/')
            where !parts.Intersect(Folders).Any()
            from line in File.ReadLines(path)
            where KindTest().IsMatch(line)
            select (File: parts[^1], Line: line.Trim())).ToList();
        var strangers = tests.FindAll(test => !Definitions.Contains(test.File));
        Assert.True(strangers.Count == 0, $"docs/internals/developing.md says how to treat a kind of table differently:\n{string.Join('\n', strangers)}");
        Assert.Empty(Definitions.Except(tests.Select(test => test.File)));
    }

    [GeneratedRegex(@"\b(Is|Has)(Spread|Routed|Strict|Agreed)(Tables)?\b|\b(Residency|Routing)(:| is| [!=]=) (not )?null|\bTableKinds\b|\bPolicy\.Kinds\b"
        + @"|\bis (not )?(\w+(Row|Read)Rules|(Agreed|Strict)Guard)\b")]
    private static partial Regex KindTest();
}
