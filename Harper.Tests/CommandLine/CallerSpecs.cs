using Harper.Tests.Installing;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.CommandLine;

/// <summary>A call has the rights of the user that it names, and a user those of the role that was meant.</summary>
[StartsProcesses]
public sealed class CallerSpecs : IAsyncLifetime
{
    private const string Password = "Abc1234!";

    private readonly LocalNode _node = new(Loopback.TakePrefix() + ".2");

    public async ValueTask InitializeAsync()
    {
        _node.GiveKey();
        await _node.StartAndWaitAsync();
        await _node.CallAsync(new { operation = "add_role", role = "guest", permission = new { } });
    }

    public ValueTask DisposeAsync() => _node.DisposeAsync();

    [Fact]
    public async Task The_option_username_should_count_at_the_socket_and_beside_a_user_in_the_URL()
    {
        await AddAsync("ann", "guest");
        await _node.CallAsync(new { operation = "create_table", table = "dog", primary_key = "id" });

        var said = await Shell.RunAsync(_node.Root, $$"""
            run() { dotnet '{{Shell.Built}}/harper.dll' "$@" >/dev/null 2>&1 && printf 'done ' || printf 'refused '; }
            export ROOTPATH='{{_node.Root}}'
            run list_users --username ann --password '{{Password}}'
            run list_users --username admin --password '{{Password}}'
            run list_users username=ann password=wrong
            run alter_user username=nobody active=false
            export CLI_TARGET='http://admin:{{Password}}@{{_node.Address}}:9925'
            run sql 'DELETE FROM dog' --username ann --password '{{Password}}'
            run sql 'DELETE FROM dog' --username admin
            """);

        Assert.Equal("refused done done refused refused done", said.Trim());
    }

    [Fact]
    public async Task A_renamed_role_should_answer_to_its_name_and_a_word_for_two_roles_be_refused()
    {
        await _node.CallAsync(new { operation = "add_role", role = "chief", permission = new { super_user = true } });
        await _node.CallAsync(new { operation = "alter_role", id = "chief", role = "former", permission = new { super_user = true } });
        await _node.CallAsync(new { operation = "alter_role", id = "guest", role = "chief", permission = new { } });

        Assert.Equal((409, 200, 200), (await AddAsync("ann", "chief"), await AddAsync("ann", "former"), await AddAsync("bob", "guest")));
        var list = new { operation = "list_users" };
        Assert.Equal((200, 403), ((await _node.RunAsync(list, "ann")).Status, (await _node.RunAsync(list, "bob")).Status));
    }

    [Fact]
    public async Task The_log_in_that_replaces_an_outdated_hash_should_give_tokens()
    {
        await AddAsync("ann", "guest");
        await _node.StopAsync();
        _node.Start("--AUTHENTICATION_HASHFUNCTION", "argon2id");
        await _node.WaitUntilAnsweringAsync();

        var tokens = await _node.CallAsync(new { operation = "create_authentication_tokens", username = "ann", password = Password });

        await _node.CallAsync(new { operation = "refresh_operation_token", refresh_token = tokens.GetProperty("refresh_token") });
    }

    private async Task<int> AddAsync(string username, string role) =>
        (await _node.RunAsync(new { operation = "add_user", username, role, password = Password, active = true })).Status;
}
