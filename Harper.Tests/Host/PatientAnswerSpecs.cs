using System.Runtime.ExceptionServices;
using Harper.Host.Http;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Host;

/// <summary>Proves R-SRC-01's promise to slow readers: an answer is made in its own time and read in the reader's, whole or ended with a reason.</summary>
public sealed class PatientAnswerSpecs : IDisposable
{
    private readonly TemporaryFolder _folder = new();
    private readonly byte[] _answer = new byte[3_000_000];
    private volatile bool _isFileRefused;

    public PatientAnswerSpecs()
    {
        new Random(7).NextBytes(_answer);
        AppDomain.CurrentDomain.FirstChanceException += NoteRefusal;
    }

    public void Dispose()
    {
        AppDomain.CurrentDomain.FirstChanceException -= NoteRefusal;
        _folder.Dispose();
    }

    [Fact]
    public async Task An_answer_should_be_made_while_its_reader_takes_nothing_and_arrive_whole_when_it_does()
    {
        using var reader = new SlowReader();
        var answer = Answer(reader, TimeSpan.FromMinutes(1));
        await using (answer)
        {
            foreach (var piece in _answer.Chunk(65_537)) await answer.WriteAsync(piece, TestContext.Current.CancellationToken).AsTask().WaitAsync(Wait.Deadline, TestContext.Current.CancellationToken);
            Assert.InRange(answer.Waiting, 2_900_000, _answer.Length);
            reader.Take();
            await answer.FinishAsync();
        }
        Assert.Equal(_answer, reader.Taken);
        Assert.Empty(Directory.EnumerateFiles(_folder.Path));
    }

    [Fact]
    public async Task A_reader_that_takes_nothing_should_be_ended_with_the_reason_and_leave_no_file()
    {
        using var reader = new SlowReader();
        var answer = Answer(reader, TimeSpan.FromMilliseconds(200));
        await using (answer)
        {
            await answer.WriteAsync(_answer.AsMemory(0, 100_000), TestContext.Current.CancellationToken);
            await answer.WriteAsync(_answer.AsMemory(100_000, 100_000), TestContext.Current.CancellationToken);
            var ended = await Assert.ThrowsAsync<IdleReaderException>(async () => await answer.FinishAsync());
            Assert.Contains("took nothing of its answer", ended.Message, StringComparison.Ordinal);
        }
        Assert.Empty(Directory.EnumerateFiles(_folder.Path));
    }

    [Fact]
    public async Task Without_a_place_for_the_file_an_answer_should_be_made_as_fast_as_it_is_read()
    {
        using var reader = new SlowReader();
        await File.WriteAllTextAsync(_folder.Below("taken"), "", TestContext.Current.CancellationToken);
        var answer = new PatientAnswer(reader, _folder.Below("taken"), TimeSpan.FromMinutes(1), TestContext.Current.CancellationToken);
        await using (answer)
        {
            var writing = answer.WriteAsync(_answer, TestContext.Current.CancellationToken).AsTask();
            await Wait.UntilAsync(() => _isFileRefused, "the answer has tried to make its file");
            Assert.False(writing.IsCompleted);
            reader.Take();
            await writing;
            Assert.Equal(_answer.Length, reader.Length);
            await answer.FinishAsync();
        }
        Assert.Equal(_answer, reader.Taken);
    }

    /// <summary>An answer catches the refusal of its file and shows no other sign of it.</summary>
    private void NoteRefusal(object? sender, FirstChanceExceptionEventArgs thrown)
    {
        if (thrown.Exception is IOException refusal && refusal.Message.Contains(_folder.Path, StringComparison.Ordinal)) _isFileRefused = true;
    }

    private PatientAnswer Answer(SlowReader reader, TimeSpan patience) => new(reader, _folder.Path, patience, TestContext.Current.CancellationToken);

    /// <summary>Takes nothing until it is told to.</summary>
    private sealed class SlowReader : MemoryStream
    {
        private readonly TaskCompletionSource _takes = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public byte[] Taken => ToArray();

        public void Take() => _takes.SetResult();

        public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
        {
            await _takes.Task.WaitAsync(cancellationToken);
            Write(buffer.Span);
        }
    }
}
