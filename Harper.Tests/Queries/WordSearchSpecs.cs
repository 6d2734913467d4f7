using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using Harper.Actors.Operations;
using Harper.Core.Commit;
using Harper.Core.Permissions;
using Harper.Core.Schema;
using Harper.Core.Storage;
using Harper.Core.Storage.Layout;
using Harper.Core.Words;
using Harper.Host.Schema;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Queries;

/// <summary>Proves what a search for words finds and refuses, and how its index comes and goes.</summary>
public sealed class WordSearchSpecs : IDisposable
{
    private const string Schema = """
        type t @table {
          id: Int @primaryKey title: String tags: [String] n: Int home: Any loud: String @computed(from: "title + '!'")
          search: FullText @fullText(fields: [{ name: "title" }, { name: "tags" }])
        }
        """;

    private static readonly string[] Titles =
    [
        "Buy Milk", "Café crème", "order the cakes", "Straße ﬁnal Œuvre", "İSTANBUL ılık", "Cafe\u0301 co\u00ADop", "don’t l'été", "東京都のｶﾞｲﾄﾞbook",
        "ฉันชอบกินข้าวผัดกุ้งมาก", "ΟΔΌΣ Ёлка", "한국어 공부", new string('x', 70) + "a", new string('x', 70) + "b", "milk™ 3.14", "مُحَمَّد Łódź", "किताब",
    ];

    private readonly QueryNode _node = new();

    [Fact]
    public async Task Words_should_be_found_without_case_and_accents_with_an_index_and_without()
    {
        await FillAsync();
        await _node.FillAsync("plain", JsonSerializer.Serialize(Titles.Select((title, id) => new { id, title })));
        (string Comparator, string Sought, string Found)[] cases =
        [
            ("matches", "milk", "0 13"), ("matches", "mil", ""), ("matches_prefix", "MIL", "0 13"), ("matches_prefix", "bu milk", ""),
            ("matches_all", "order cakes", "2"), ("matches_all", "order milk", ""), ("matches", "order milk", "0 2 13"), ("matches", "cafe", "1 5"),
            ("matches", "CRÈME", "1"), ("matches_all", "strasse final oeuvre", "3"), ("matches_all", "istanbul ILIK", "4"), ("matches", "coop", "5"),
            ("matches_all", "dont don't ete l’ete", "6"), ("matches", "can't", ""), ("matches", "京都", "7"), ("matches", "都東", ""),
            ("matches_all", "ガイド book", "7"), ("matches", "ข้าวผัดกุ้ง", "8"), ("matches", "ข้าวผัดกุก", ""), ("matches_all", "οδος елка", "9"),
            ("matches_prefix", "공부 한구", "10"), ("matches", new string('x', 70) + "b", "12"), ("matches", new string('x', 64), ""),
            ("matches_prefix", new string('x', 70), "11 12"), ("matches", "14", "13"), ("matches_all", "محمد lodz", "14"), ("matches", "किताब", "15"),
            ("matches", "कताब", ""), ("matches_prefix", " ?! ", ""),
        ];
        foreach (var (comparator, sought, found) in cases)
        {
            var test = $"={comparator}={Uri.EscapeDataString(sought)}";
            Assert.Equal((sought, found), (sought, await _node.UrlAsync("t", "search" + test)));
            Assert.Equal((sought, found), (sought, await _node.UrlAsync("plain", "title" + test)));
            var sql = $"SELECT id FROM plain WHERE 1 = 0 OR {comparator}(title, ?)";
            Assert.Equal((sought, found), (sought, (await _node.Sql.RunAsync(sql, JsonSerializer.Serialize(new[] { sought }))).Replace(';', ' ')));
        }
    }

    [Fact]
    public async Task Spellings_of_other_keyboards_should_find_each_other()
    {
        string[][] groups =
        [
            ["\u0643تاب", "\u06A9تاب"], ["عل\u064A", "عل\u06CC", "عل\u0649"], ["خان\u0647", "خان\u06C0", "خان\u06C1", "خان\u0629"],
            ["12", "۱۲", "١٢", "१२", "১২", "๑๒", "၁၂", "１２", "𝟙𝟚"], ["90", "۹۰", "௯௦"],
            ["hawaii", "Hawaiʻi", "Hawai‘i"], ["o'zbekiston", "Oʻzbekiston", "O`zbekiston", "O´zbekiston"], ["okina", "ʻokina"],
            ["quran", "Qurʾān"], ["sanaa", "Ṣanʿaa"], ["gorkii", "Gorʹkiĭ"], ["mephaa", "Meꞌphaa"],
        ];
        var records = groups.SelectMany(group => group).Select((title, at) => new { id = 1000 + at, title }).ToList();
        await FillAsync();
        foreach (var table in (string[])["t", "plain"])
        {
            await _node.FillAsync(table, JsonSerializer.Serialize(records));
            foreach (var group in groups)
            {
                var ids = string.Join(' ', records.Where(record => group.Contains(record.title)).Select(record => record.id));
                foreach (var word in group) Assert.Equal((word, ids), (word, await _node.UrlAsync(table, $"title=matches={Uri.EscapeDataString(word)}")));
            }
        }
    }

    [Fact]
    public void An_index_of_release_0_3_0_should_be_rebuilt_once()
    {
        using var database = new TestDatabase();
        database.Write(Records.Insert("k", ("a", "Hawaiʻi")));
        database.Commit(new CommitRequest.Schema([new SchemaEdit.WantIndex(TestDatabase.Dogs, DeclaredIndex.Of(["a"], isOfWords: true), IsWanted: true)]));
        var (table, space) = (database.Table.Id, DeclaredIndex.SpaceOf(database.Table.Id));
        StoreAsReleased(database.Table.Indexes[0] with { Recipe = DeclaredIndex.FirstWordsRecipe });
        Assert.Equal(["hawaiʻi"], StoredWords());

        database.Reopen();
        var rebuilt = Assert.Single(database.Table.Indexes);
        Assert.Equal((DeclaredIndex.WordsRecipe, true), (rebuilt.Recipe, rebuilt.IsOwn));
        Assert.Equal(["hawai", "hawaii", "i"], StoredWords());
        var format = new ByteBuilder(16);
        Assert.True(database.Store.TryGet(Family.Meta, [(byte)MetaKind.Format], format));
        Assert.Equal(MetaKeys.WordsFormat, format.Written[0]);
        database.Reopen();
        Assert.Equal(rebuilt.Id, Assert.Single(database.Table.Indexes).Id);

        void StoreAsReleased(DeclaredIndex index)
        {
            var (key, value, prefix) = (new ByteBuilder(16), new ByteBuilder(256), StoreKeys.Attribute(space, index.Id));
            MetaKeys.Write(key, MetaKind.Table, table);
            Assert.True(database.Store.TryGet(Family.Meta, key.Written, value));
            var stored = TableCodec.Read(table, value.Written[..^4]);
            TableCodec.Write(value.Clear(), stored with { Definition = stored.Definition with { Indexes = [index] } });
            using var batch = database.Store.CreateBatch();
            MetaKeys.Put(batch, key.Written, value);
            GroupSealing.WriteFormat(batch, 8);
            batch.DeleteRange(Family.Index, prefix, StoreKeys.After(prefix));
            batch.Put(Family.Index, [.. prefix, .. "hawaiʻi\0\0k"u8], []);
            database.Store.Write(batch, sync: true);
        }

        List<string> StoredWords()
        {
            var (prefix, words) = (StoreKeys.Table(space), new List<string>());
            using var cursor = database.Store.Cursor(Family.Index);
            for (cursor.Seek(prefix); cursor.Valid && cursor.Key.StartsWith(prefix); cursor.Next())
                words.Add(Encoding.UTF8.GetString(cursor.Key[StoreKeys.Attribute(space, 1).Length..]).Split('\0')[0]);
            return words;
        }
    }

    [Fact]
    public void The_table_of_letters_should_stay_as_stored_indexes_know_it()
    {
        var items = $"{LetterTable.Kinds} {LetterTable.Folds}".Split([' ', '\r', '\n'], StringSplitOptions.RemoveEmptyEntries);
        Assert.Equal("C06373116298958C", Convert.ToHexString(SHA256.HashData(Encoding.ASCII.GetBytes(string.Join(' ', items))))[..16]);
    }

    [Fact]
    public async Task A_search_should_read_only_the_records_of_its_rarest_word()
    {
        await FillAsync();
        foreach (var (comparator, value) in new[] { ("matches_all", "filler w77"), ("matches_prefix", "w77 f"), ("matches", "w77") })
        {
            var report = await _node.CallAsync(
                $"'operation':'search_by_conditions','table':'t','explain':true,'conditions':[{Test("search", comparator, value)}]");
            Assert.Contains("'plan':'index words(title, tags)'", report, StringComparison.Ordinal);
            Assert.Contains("'records_read':1,", report, StringComparison.Ordinal);
        }

        var plan = await _node.Sql.RunAsync("EXPLAIN SELECT id FROM t WHERE MATCHES(search, 'milk') ORDER BY n");
        Assert.Contains("index words(title, tags)", plan, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_field_should_search_its_attributes_together_and_follow_their_changes()
    {
        await FillAsync();
        await _node.Sql.RunAsync("UPDATE t SET tags = ARRAY['Shop', 'today'] WHERE id = 0");
        Assert.Equal("0", await _node.UrlAsync("t", "search=matches_prefix=milk%20sho"));
        Assert.Equal("13", await _node.UrlAsync("t", "search=matches=milk&search=not_matches=shop"));
        Assert.Equal("", await _node.UrlAsync("t", "tags=matches=milk"));
        Assert.Equal("", await _node.SearchAsync("t", "'conditions':[{'attribute':'search','comparator':'matches','value':'shop','fields':['title']}]"));
        Assert.Equal("0", await _node.Sql.RunAsync("SELECT id FROM t WHERE MATCHES_ALL(title, tags, 'today milk')"));
        Assert.Equal("0", await _node.Sql.RunAsync("SELECT a.id FROM t a LEFT JOIN t b ON b.id = a.id + 1 WHERE a.id = 0 AND NOT MATCHES(b.search, 'milk')"));
        Assert.Equal("", await _node.Sql.RunAsync("SELECT a.id FROM t a LEFT JOIN t b ON b.id = a.id + 1 WHERE a.id = 0 AND NOT MATCHES(b.search, 'cafe')"));
        await _node.Sql.RunAsync("UPDATE t SET title = 'Buy tea' WHERE id = 0");
        await _node.Sql.RunAsync("DELETE FROM t WHERE MATCHES(search, 'milk')");
        Assert.Equal("0,1", await _node.Sql.RunAsync(
            "SELECT (SELECT COUNT(*) FROM t WHERE MATCHES(search, 'milk')) AS gone, (SELECT COUNT(*) FROM t WHERE MATCHES(search, 'buy')) AS kept"));
    }

    [Fact]
    public async Task A_record_with_too_many_words_should_be_found_all_the_same()
    {
        await FillAsync();
        await _node.FillAsync("t", $"[{{'id':999,'title':'{string.Concat(Enumerable.Repeat("a ", WordEntries.MaxWords))}last word'}}]");
        Assert.Equal(("999", "2"), (await _node.UrlAsync("t", "search=matches=last"), await _node.UrlAsync("t", "search=matches=cakes")));
        await _node.Sql.RunAsync("UPDATE t SET title = 'short' WHERE id = 999");
        Assert.Equal(("", "999"), (await _node.UrlAsync("t", "search=matches=last"), await _node.UrlAsync("t", "search=matches=short")));
    }

    [Fact]
    public async Task What_is_not_served_should_be_refused_by_name()
    {
        await _node.Sql.DeclareAsync(Schema);
        (string Query, string Reason)[] cases =
        [
            ("search=matches=", "not empty"), ("search=matches_phrase=a", "matches_phrase is not supported"),
            ("search=not_matches_fuzzy=a", "not_matches_fuzzy is not supported"), ("search=matches=a&select(id,$score)", "$score is not supported"),
            ("search=a", "FullText field"), ("sort(search)", "FullText field"), ("select(search)", "FullText field"), ("n=matches=1", "has the type Int"),
            ("loud=matches=a", "only stored attributes"), ("home.city=matches=a", "within an object"),
            ($"search=matches={string.Join("%20", Enumerable.Range(0, 65))}", "at most 64 words"),
        ];
        foreach (var (query, reason) in cases) Assert.Matches($"^400 .*{Regex.Escape(reason)}", await _node.UrlAsync("t", query));
        Assert.Contains("not empty", (await _node.Sql.CallAsync("SELECT id FROM t WHERE MATCHES(search, '')")).Error, StringComparison.Ordinal);
        Assert.Contains("FullText field", (await _node.Sql.CallAsync("SELECT search FROM t")).Error, StringComparison.Ordinal);
        Assert.Contains("FullText field", (await CallAsync("insert", "'records':[{'id':1,'search':'a'}]")).Error, StringComparison.Ordinal);
        Assert.Contains("has the type Int", (await CallAsync("create_index", "'full_text':['n']")).Error, StringComparison.Ordinal);
        Assert.Contains("schema file", (await CallAsync("drop_index", "'full_text':['title','tags']")).Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("""s: FullText @fullText(fields: [{ name: "a", weight: 3 }])""", "'weight' is not supported", true)]
    [InlineData("""s: FullText @fullText(fields: [{ name: "a" }], analyzer: "english@2", positions: true)""", "not stemmed", true)]
    [InlineData("""s: FullText @fullText(fields: [{ name: "b" }])""", "no attribute 'b'", false)]
    [InlineData("""s: FullText @fullText(fields: ["a"])""", "needs its fields", false)]
    [InlineData("s: FullText @fullText", "needs its fields", false)]
    [InlineData("s: String @fullText", "a field of its own", false)]
    public void A_schema_file_should_name_what_has_no_effect(string field, string reason, bool isKept)
    {
        var schema = new GraphQlSchemaReader().Read($"type t @table {{ id: ID a: String {field} }}");
        Assert.Contains(reason, Assert.Single(schema.Problems), StringComparison.Ordinal);
        Assert.Equal(isKept, FullTextFields.In(schema.Tables[0].Spec.NestedTypes).Length == 1);
    }

    [Fact]
    public async Task A_role_should_search_only_the_words_that_it_may_read()
    {
        await FillAsync();
        var (all, some) = (Reader("title", "tags"), Reader("title"));
        const string search = "'operation':'search_by_conditions','table':'t','get_attributes':['id'],'conditions':";
        Assert.Equal("[{'id':2}]", await _node.CallAsync($"{search}[{Test("search", "matches", "cakes")}]", all));
        Assert.Equal("[{'id':2}]", await _node.CallAsync($"{search}[{Test("title", "matches", "cakes")}]", some));
        Assert.StartsWith("403", await _node.CallAsync($"{search}[{Test("search", "matches", "cakes")}]", some), StringComparison.Ordinal);
        Assert.StartsWith("403", await _node.CallAsync($"{search}[{Test("tags", "matches", "cakes")}]", some), StringComparison.Ordinal);
        Assert.Equal(403, (await _node.Sql.CallAsync("SELECT id FROM t WHERE MATCHES(search, 'cakes')", caller: some)).Status);
        var plan = await _node.Sql.RunAsync("EXPLAIN SELECT id FROM t WHERE MATCHES(title, 'cakes')", caller: some);
        Assert.DoesNotContain("tags", plan, StringComparison.Ordinal);

        static Caller Reader(params string[] attributes)
        {
            var rights = attributes.Select(name => new { attribute_name = name, read = true, insert = false, update = false });
            var t = new { read = true, insert = false, update = false, delete = false, attribute_permissions = rights };
            var role = JsonSerializer.SerializeToElement(new { data = new { tables = new { t } } });
            return new Caller("sue", SuperUser: false) { Role = RolePermissionReader.Read(role) };
        }
    }

    [Fact]
    public async Task An_operation_should_build_an_index_for_the_records_that_exist_and_drop_it()
    {
        await _node.FillAsync("t", JsonSerializer.Serialize(Enumerable.Range(0, 200).Select(id => new { id, title = $"Task {id}", n = id })));
        const string sql = "SELECT id FROM t WHERE MATCHES_ALL(title, n, 'task 77')";
        foreach (var kind in (string[])["attributes", "full_text"]) Assert.Equal(200, (await CallAsync("create_index", $"'{kind}':['title','n']")).Status);
        var described = (await CallAsync("describe_table", "'x':0")).Body!;
        Assert.Equal("""[{"name":"title"},{"name":"n"}]""", Assert.Single(described["full_text_indexes"]!.AsArray())!["fields"]!.ToJsonString());
        Assert.Contains("index words(title, n)", await _node.Sql.RunAsync($"EXPLAIN {sql}"), StringComparison.Ordinal);
        Assert.Equal("77", await _node.Sql.RunAsync(sql));

        Assert.Equal(200, (await CallAsync("drop_index", "'full_text':['title','n']")).Status);
        described = (await CallAsync("describe_table", "'x':0")).Body!;
        Assert.Null(described["full_text_indexes"]);
        Assert.Single(described["indexes"]!.AsArray());
        Assert.Equal("77", await _node.Sql.RunAsync(sql));
    }

    [Fact]
    public void Only_a_database_with_an_index_of_words_should_get_its_format_and_a_deleted_record_should_leave_no_entry()
    {
        using var database = new TestDatabase();
        database.Write(Records.Insert("k", ("a", "Buy milk, buy tea")));
        Assert.Equal(MetaKeys.Format, Format());
        database.Commit(new CommitRequest.Schema([new SchemaEdit.WantIndex(TestDatabase.Dogs, DeclaredIndex.Of(["a"], isOfWords: true), IsWanted: true)]));
        var built = database.Table.Indexes[0].Id;
        Assert.Equal(built, database.Reopen().Catalog.Find(TestDatabase.Dogs)!.Indexes.Single(index => index.IsOfWords).Id);
        Assert.Equal((MetaKeys.WordsFormat, 3), (Format(), Entries()));
        database.Write(Records.Delete("k"));
        Assert.Equal(0, Entries());

        byte Format()
        {
            using var cursor = database.Store.Cursor(Family.Meta);
            cursor.Seek([(byte)MetaKind.Format]);
            return cursor.Value[0];
        }

        int Entries()
        {
            var (prefix, count) = (StoreKeys.Attribute(DeclaredIndex.SpaceOf(database.Table.Id), built), 0);
            using var cursor = database.Store.Cursor(Family.Index);
            for (cursor.Seek(prefix); cursor.Valid && cursor.Key.StartsWith(prefix); cursor.Next()) count++;
            return count;
        }
    }

    public void Dispose() => _node.Dispose();

    private static string Test(string attribute, string comparator, string value) =>
        $"{{'attribute':'{attribute}','comparator':'{comparator}','value':'{value}'}}";

    private async Task FillAsync()
    {
        await _node.Sql.DeclareAsync(Schema);
        var titles = Titles.Concat(Enumerable.Range(Titles.Length, 100).Select(id => $"filler w{id}"));
        await _node.FillAsync("t", JsonSerializer.Serialize(titles.Select((title, id) => new { id, title })));
    }

    private Task<Answered> CallAsync(string operation, string members) =>
        _node.Sql.Node.CallAsync($"{{'operation':'{operation}','database':'data','table':'t',{members}}}".Replace('\'', '"'));
}
