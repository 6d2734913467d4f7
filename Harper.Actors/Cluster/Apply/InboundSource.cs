using Akka.Streams;
using Akka.Streams.Stage;
using Harper.Actors.Peers;

namespace Harper.Actors.Apply;

/// <summary>Reads one message from the socket each time the stream asks for one.</summary>
internal sealed class InboundSource : GraphStage<SourceShape<Inbound>>
{
    private readonly ConnectionReader _reader;
    private readonly CancellationToken _cancellation;
    private readonly Outlet<Inbound> _out = new("socket.out");

    public InboundSource(ConnectionReader reader, CancellationToken cancellation)
    {
        (_reader, _cancellation) = (reader, cancellation);
        Shape = new SourceShape<Inbound>(_out);
    }

    public override SourceShape<Inbound> Shape { get; }

    protected override GraphStageLogic CreateLogic(Attributes inheritedAttributes) => new Logic(this);

    private sealed class Logic : OutGraphStageLogic
    {
        private readonly InboundSource _stage;
        private readonly Action<Task<Inbound>> _read;
        private Task<Inbound>? _reading;

        public Logic(InboundSource stage) : base(stage.Shape)
        {
            _stage = stage;
            _read = GetAsyncCallback<Task<Inbound>>(OnRead);
            SetHandler(stage._out, this);
        }

        public override void OnPull()
        {
            _reading = _stage._reader.NextAsync(_stage._cancellation);
            if (_reading.IsCompleted) OnRead(_reading);
            else _reading.ContinueWith(_read, CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);
        }

        public override void PostStop() => _ = _stage._reader.DrainAsync(_reading, _stage._cancellation);

        private void OnRead(Task<Inbound> read)
        {
            _reading = null;
            Push(_stage._out, read.Result);
            if (_stage._reader.HasEnded) CompleteStage();
        }
    }
}
