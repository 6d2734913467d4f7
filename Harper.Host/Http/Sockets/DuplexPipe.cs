using System.IO.Pipelines;

namespace Harper.Host.Http.Sockets;

internal sealed record DuplexPipe(PipeReader Input, PipeWriter Output) : IDuplexPipe;
