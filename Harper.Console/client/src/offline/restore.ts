// After a store was copied or restored from a backup, only the writes that were in the copy can have been sent by the other side (ADR 37).
// Such a write has the same `queuedAt` on both sides. So the tag of each round says how late the writes of its store go, and later ones are safe.
// A wrong clock can only put more writes in doubt.
import type { Queue } from './queue.js';

/** The latest `queuedAt` of all writes that a store has had, and of those that a tab found waiting when it opened. */
export type QueuedUntil = [all: number, inherited: number];

/** What a node says of the other side's round. A node of version 0.3 says nothing. */
export interface Rival { tag?: string; isCommitted?: boolean }

export function queuedUntilOf(queue: Queue): QueuedUntil {
  let [all, inherited] = queue.state.queuedUntil ?? [0, 0];
  for (const { number, queuedAt = 0 } of queue.waiting()) {
    all = Math.max(all, queuedAt);
    if (number <= queue.lastInherited!) inherited = Math.max(inherited, queuedAt);
  }
  return [all, inherited];
}

export const tagOf = (queuedUntil: QueuedUntil): string => [crypto.randomUUID().slice(0, 8), ...queuedUntil].join(' ');

/** How many of the first waiting writes may have taken effect already. */
export function countInDoubt(queue: Queue, { tag, isCommitted }: Rival): number {
  const [all = 0, inherited = 0] = tag?.split(' ').slice(1).map(Number) ?? [Infinity, 0];
  // A write that was queued while this tab ran can be on the other side only if a tab there found it on opening.
  const last = queue.waiting().findLastIndex(({ number, queuedAt = 0 }) => queuedAt <= (number > queue.lastInherited! ? inherited : all));
  return Math.max(last + 1, isCommitted ? queue.state.sending?.count ?? 0 : 0);
}
