import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks';
import { ask, type Question } from './ask';
import { changesOf } from './changes';
import { stringify } from './json';

/** After a failure the last answer stays, beside the error. */
export interface Live<T> { data?: T; error?: string; refresh(): void }

/** The questions behind what is on the screen now. */
export const openQuestions = new Set<{ question: Question }>();

/** Asks a question, and again after each pause, or each change of what a search finds, while the tab is visible. `false` asks nothing. */
export function useLive<T>(question: Question | false, everyMs?: number | 'changes', deadlineMs?: number): Live<T> {
  const key = stringify(question);
  const [state, setState] = useState<{ key: string; data?: T; error?: string }>({ key });
  const [round, setRound] = useState(0);

  useLayoutEffect(() => {
    if (!question) return;
    const [stop, entry] = [new AbortController(), { question }];
    let timer: number | undefined;
    const again = () => (document.hidden ? document.addEventListener('visibilitychange', again, { once: true, signal: stop.signal }) : void once());
    async function once() {
      const began = performance.now();
      const outcome = await ask<T>(entry.question, deadlineMs, stop.signal).then(data => ({ data }), (failure: Error) => ({ error: failure.message }));
      if (stop.signal.aborted) return;
      setState(last => ({ key, data: last.key === key ? last.data : undefined, ...outcome }));
      // A node that answers slowly rests as long as it worked.
      const restMs = 'data' in outcome ? performance.now() - began : 0;
      if (everyMs && everyMs !== 'changes') timer = setTimeout(again, Math.max(everyMs, restMs));
    }
    async function follow() {
      for await (const _ of changesOf(entry.question, stop.signal)) await once();
    }
    openQuestions.add(entry);
    void once().then(everyMs === 'changes' ? follow : undefined);
    return () => {
      openQuestions.delete(entry);
      stop.abort();
      clearTimeout(timer);
    };
  }, [key, everyMs, round]);

  return { ...(state.key === key && { data: state.data, error: state.error }), refresh: () => setRound(last => last + 1) };
}

/** Runs what a user asked for, one at a time, and keeps its failure to be shown. */
export function useAction() {
  const [state, setState] = useState<{ busy?: boolean; error?: string }>({});
  const running = useRef(false);
  async function run(work: () => Promise<unknown>) {
    if (running.current) return;
    running.current = true;
    setState({ busy: true });
    setState(await work().then(() => ({}), (failure: Error) => ({ error: failure.message })));
    running.current = false;
  }
  return { ...state, run };
}

/** The text of a field once the typing has paused. */
export function useSettled(text: string) {
  const [settled, setSettled] = useState(text);
  useEffect(() => {
    const timer = setTimeout(() => setSettled(text), 250);
    return () => clearTimeout(timer);
  }, [text]);
  return settled;
}
