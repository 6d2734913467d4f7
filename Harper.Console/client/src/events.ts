// Reading a stream of events, and pausing before the next one. The browser's EventSource can send neither a token nor a body.

/** The lines of an answer, as many at a time as have come. They end when nothing has come for `silenceMs`, since a dead machine closes no connection. */
export async function* linesOf(response: Response, silenceMs: number): AsyncGenerator<string[]> {
  const [reader, decoder] = [response.body!.getReader(), new TextDecoder()];
  const cancel = () => void reader.cancel().catch(() => undefined);
  try {
    for (let rest = ''; ;) {
      const timer = setTimeout(cancel, silenceMs);
      const { done, value } = await reader.read().finally(() => clearTimeout(timer));
      if (done) return;
      const lines = decoder.decode(value, { stream: true }).split('\n');
      lines[0] = rest + lines[0];
      rest = lines.pop()!;
      yield lines;
    }
  } finally {
    cancel();
  }
}

/** The pauses grow to five seconds, and differ, so that the clients of a lost node do not come all at once. */
export const pauseMsAfter = (failures: number): number => Math.min(5000, 50 * 2 ** failures) * (0.5 + Math.random() / 2);

export function pause(ms: number, stop: AbortSignal): Promise<void> {
  return new Promise(resolve => {
    const timer = setTimeout(end, stop.aborted ? 0 : ms);
    stop.addEventListener('abort', end);
    function end() {
      clearTimeout(timer);
      stop.removeEventListener('abort', end);
      resolve();
    }
  });
}

/** What one listener throws is an uncaught error, and breaks neither a request nor the stream of the others. */
export function apart(call: () => void): void {
  try {
    call();
  } catch (failure) {
    queueMicrotask(() => { throw failure; });
  }
}
