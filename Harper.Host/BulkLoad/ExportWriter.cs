using System.Buffers;
using System.Text.Json;
using Harper.Actors.Operations;
using Harper.Actors.Operations.BulkLoad;
using Harper.Core.BulkLoad;
using Harper.Core.Json;
using Harper.Host.Http.ContentTypes;

namespace Harper.Host.BulkLoad;

/// <summary>Writes exports in the same way as answers, but with the contents of blobs.</summary>
internal sealed class ExportWriter : IExportWriter
{
    private static readonly JsonWriterOptions Exact = new() { Encoder = ExactValue.EncoderOfExports, SkipValidation = true };

    public Task WriteAsync(OperationAnswer answer, bool isCsv, Stream file, CancellationToken cancellation) =>
        WriteAsync(answer, new ExportStyle(new ExportedRecords(isCsv, null, _ => null), IsGuarded: true, null), file, cancellation);

    Task IExportWriter.WriteAsync(OperationAnswer answer, ExportStyle style, Stream file, CancellationToken cancellation) => WriteAsync(answer, style, file, cancellation);

    private static async Task WriteAsync(OperationAnswer answer, ExportStyle style, Stream file, CancellationToken cancellation)
    {
        using var csv = style.Records.IsCsv ? new CsvAnswer(new CsvStyle(style.IsGuarded, style.Folder, answer.Columns)) : null;
        var stream = new AnswerStream(new Form(style.Records, csv), file);
        await using (stream.ConfigureAwait(false))
        {
            var writer = new Utf8JsonWriter(stream, Exact);
            await answer.WriteToAsync(writer, cancellation).ConfigureAwait(false);
            await writer.DisposeAsync().ConfigureAwait(false);
            await stream.FinishAsync(cancellation).ConfigureAwait(false);
        }
    }

    /// <param name="csv">Null: the file is a JSON list.</param>
    private sealed class Form(ExportedRecords records, CsvAnswer? csv) : IAnswerForm
    {
        private bool _hasRecords;

        public void BeginArray(IBufferWriter<byte> output)
        {
            if (csv is null) output.Write("["u8);
        }

        public void Element(ReadOnlySpan<byte> json, IBufferWriter<byte> output)
        {
            var record = records.Plain(json);
            if (csv is not null)
            {
                csv.Element(record, output);
                return;
            }
            if (_hasRecords) output.Write(","u8);
            _hasRecords = true;
            output.Write(record);
        }

        public void EndArray(IBufferWriter<byte> output)
        {
            if (csv is null) output.Write("]"u8);
        }

        public void Finish(IBufferWriter<byte> output) => csv?.Finish(output);

        public bool WriteMore(IBufferWriter<byte> output) => csv?.WriteMore(output) == true;
    }
}
