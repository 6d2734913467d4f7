using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using System.Text;
using Harper.Core.Messages;
using Harper.Core.Postgres;
using Harper.Core.Sessions;
using Harper.Core.Storage.Layout;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Postgres;

/// <summary>A client that shows each message of a server as a line.</summary>
internal sealed class PgProbe(Socket socket) : IDisposable
{
    private readonly NetworkStream _stream = new(socket, ownsSocket: true);

    /// <summary>The words of the last error.</summary>
    public string Complaint { get; private set; } = "";

    /// <summary>The fields of the last error, by their letters.</summary>
    public Dictionary<char, string> Fields { get; private set; } = [];

    /// <summary>The notices and warnings of the last answer.</summary>
    public List<string> Notices { get; } = [];

    /// <summary>What a cancel request for this session must send.</summary>
    public (int Pid, int Secret) Key { get; private set; }

    public static async Task<PgProbe> ConnectAsync(string host, int port = 5432)
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(IPAddress.Parse(host), port);
        return new PgProbe(socket);
    }

    public static async Task<PgProbe> LogInAsync(string host, string user = "admin", string password = SecuredNode.Password)
    {
        var probe = await ConnectAsync(host);
        Assert.Equal("ready I", await probe.SendAsync(Greeting(user), Message('p', password)));
        return probe;
    }

    public static async Task<PgProbe> LogInToAsync(string host, string database, string user = "admin")
    {
        var probe = await ConnectAsync(host);
        Assert.Equal("ready I", await probe.SendAsync(Greeting(user, database), Message('p', SecuredNode.Password)));
        return probe;
    }

    /// <summary>Sends a cancel request, and returns when the node has handled it.</summary>
    public static async Task<string> CancelAsync(string host, (int Pid, int Secret) key)
    {
        using var probe = await ConnectAsync(host);
        return await probe.SendAsync(Message(' ', PgMessage.Cancel, key.Pid, key.Secret)[1..]);
    }

    public static byte[] Greeting(string user, string database = "data") => Message(' ', 3 << 16, "user", user, "database", database, "")[1..];

    public static byte[] Message(char kind, params object[] fields)
    {
        var bytes = fields.Aggregate(new ByteBuilder().Byte((byte)kind).UInt32(0), (to, field) => field switch
        {
            string text => to.Bytes(Encoding.UTF8.GetBytes(text)).Byte(0),
            int number => to.UInt32((uint)number),
            short number => to.UInt16((ushort)number),
            _ => to.Bytes((byte[])field),
        });
        bytes.SetUInt32(1, (uint)bytes.Length - 1);
        return bytes.Written.ToArray();
    }

    public Task<string> AskAsync(string sql) => SendAsync(Message('Q', sql));

    /// <summary>The rows of one statement, which must succeed.</summary>
    public async Task<string> RowsAsync(string sql) =>
        (await AskAsync(sql)).Split("; ") is [_, .. var rows, _, _] ? string.Join("; ", rows) : throw new InvalidOperationException($"{sql}: {Complaint}");

    /// <summary>As an extended query with binary values.</summary>
    public Task<string> AskInStepsAsync(string sql) =>
        SendAsync(Message('P', "", sql, (short)0), Message('B', "", "", 0, (short)1, (short)1), Message('D', "P"), Message('E', "", 0), Message('S'));

    /// <summary>The answers until the server is ready or has closed the connection. Rows before an error are left out.</summary>
    public Task<string> SendAsync(params byte[][] messages) => ExchangeAsync(messages, int.MaxValue);

    /// <summary>Waits for so many messages without sending any.</summary>
    public Task<string> ReceiveAsync(int count = 1) => ExchangeAsync([], count);

    private async Task<string> ExchangeAsync(byte[][] messages, int most)
    {
        var (lines, whole, head) = (new List<string>(), 0, new byte[5]);
        Notices.Clear();
        try
        {
            await _stream.WriteAsync(messages.SelectMany(message => message).ToArray());
            while (head[0] != 'Z' && lines.Count < most)
            {
                await _stream.ReadExactlyAsync(head).AsTask().WaitAsync(Wait.Deadline);
                var body = new byte[BinaryPrimitives.ReadInt32BigEndian(head.AsSpan(1)) - 4];
                await _stream.ReadExactlyAsync(body);
                if (head[0] == 'E') lines.RemoveRange(whole, lines.Count - whole);
                if (head[0] == 'E') Fields = Encoding.UTF8.GetString(body).TrimEnd('\0').Split('\0').ToDictionary(field => field[0], field => field[1..]);
                if (LineOf(new PgMessage((char)head[0], body)) is { } line) lines.Add(line);
                if (head[0] == 'N') Notices.Add(Encoding.UTF8.GetString(body).Replace('\0', ' '));
                if (head[0] == 'K') Key = (BinaryPrimitives.ReadInt32BigEndian(body), BinaryPrimitives.ReadInt32BigEndian(body.AsSpan(4)));
                if (head[0] == 'C') whole = lines.Count;
            }
        }
        catch (IOException)
        {
            lines.Add("closed");
        }

        return string.Join("; ", lines);
    }

    /// <summary>Sends bytes and then nothing more, and reads until the server closes.</summary>
    public async Task EndWithAsync(byte[] bytes)
    {
        await _stream.WriteAsync(bytes);
        socket.Shutdown(SocketShutdown.Send);
        await _stream.CopyToAsync(Stream.Null).WaitAsync(Wait.Deadline);
    }

    public void Dispose() => _stream.Dispose();

    private static string Shown(ReadOnlyMemory<byte>? value) => value is not { Span: var bytes } ? "null"
        : System.Text.Unicode.Utf8.IsValid(bytes) && !bytes.ContainsAnyInRange((byte)0, (byte)8) ? Encoding.UTF8.GetString(bytes) : Convert.ToHexString(bytes);

    private string? LineOf(PgMessage message) => message.Kind switch
    {
        'T' => string.Join(
            ',', message.List(() => (Name: message.Text(), message.Int32(), message.Int16(), Type: message.Int32(), message.Int32(), message.Int32()))
            .Select(column => $"{column.Name}:{column.Type}")),
        'D' => string.Join('|', message.List(message.Value).Select(Shown)),
        'd' => Shown(message.Rest),
        'C' => message.Text(),
        'E' => "error " + (Complaint = Encoding.UTF8.GetString(message.Rest.Span).Replace('\0', ' ')).Split(' ')[2][1..],
        'Z' => $"ready {message.Letter()}",
        's' => "suspended",
        'A' => $"notification {(message.Int32() == Key.Pid ? "own" : "other")} {message.Text()}={message.Text()}",
        _ => null,
    };
}
