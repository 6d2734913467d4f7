// Follows a search on the operations port, which also has the tables that no schema exports.
import { isPassing } from '../../client/src/error';
import { linesOf, pause, pauseMsAfter } from '../../client/src/events';
import { rest, Turn } from '../../client/src/turns';
import { type Question, Refusal, send } from './ask';

/** A subscription marks its place every 15 seconds. */
const silenceMs = 45_000;
const leastRestMs = 300;

/** Yields whenever the search may find something else, or fail. Changes that come while its caller works share one yield. */
export async function* changesOf(search: Question, stop: AbortSignal): AsyncGenerator<void> {
  for (let failures = 0; !stop.aborted; await pause(pauseMsAfter(failures++), stop)) {
    // A browser has six connections for all tabs of a node, so a hidden tab gives its own back.
    while (document.hidden && !stop.aborted) await pause(leastRestMs, stop);
    const hidden = new AbortController();
    document.addEventListener('visibilitychange', () => hidden.abort(), { signal: hidden.signal });
    const turn = new Turn(location.href, AbortSignal.any([stop, hidden.signal]));
    try {
      yield* changesIn(await send(search, turn.signal, 'text/event-stream'), stop);
    } catch (failure) {
      if (hidden.signal.aborted || turn.isLost) failures = 0;
      else if (!stop.aborted) yield;
      if (failure instanceof Refusal && !isPassing(failure.status)) return;
    } finally {
      hidden.abort();
      turn.end();
    }
    if (turn.isLost) await rest(stop);
  }
}

async function* changesIn(events: Response, stop: AbortSignal): AsyncGenerator<void> {
  let [isPlaced, hasChanged] = [false, true];
  for await (const lines of linesOf(events, silenceMs)) {
    // Only the last of the first records has a place.
    isPlaced ||= lines.some(line => line.startsWith('id: '));
    hasChanged ||= lines.some(line => line.startsWith('data:'));
    if (!isPlaced || !hasChanged) continue;
    const began = performance.now();
    hasChanged = false;
    yield;
    await pause(Math.max(leastRestMs, performance.now() - began), stop);
  }
}
