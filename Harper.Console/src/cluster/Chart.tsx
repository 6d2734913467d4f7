import { useId, useState } from 'preact/hooks';
import { duration, time } from '../format';
import { most, type Sample } from './overview';

interface ChartProps { title: string; unit: string; history: Sample[]; of: 'replicated' | 'lagMs'; leastTop: number; write(value?: number): string }

const leastSpanMs = 30_000, gapMs = 20_000;

/** One figure with its recent past. The line has gaps where nothing was measured. */
export function Chart({ title, unit, history, of, leastTop, write }: ChartProps) {
  const [pointer, setPointer] = useState<number>();
  const fade = useId();
  const latest = history.at(-1)!;
  const spanMs = Math.max(leastSpanMs, latest.at - history[0]!.at);
  const peak = most(history.map(sample => sample[of]));
  const top = roundUp(Math.max(leastTop, peak ?? 0));
  const x = (sample: Sample) => 100 - (100 * (latest.at - sample.at)) / spanMs;
  const pointed = pointer === undefined ? undefined : history.find(sample => x(sample) >= pointer);

  const runs: Sample[][] = [];
  history.forEach((sample, index) => {
    const before = history[index - 1];
    if (sample[of] === undefined) return;
    if (before?.[of] === undefined || sample.at - before.at > gapMs) runs.push([]);
    runs.at(-1)!.push(sample);
  });
  const line = (run: Sample[]) => `M${run.map(sample => `${x(sample)},${100 - (100 * sample[of]!) / top}`).join('L')}`;

  return (
    <section class={`card chart ${of}`}>
      <h2>{title}</h2>
      <p><strong class="figure">{write((pointed ?? latest)[of])}</strong> <span class="muted">{pointed ? `at ${time(pointed.at)}` : unit}</span></p>
      <div class="plot" role="img" aria-label={`${title}: at most ${write(peak)} in the last ${duration(spanMs)}`}>
        <svg viewBox="0 0 100 100" preserveAspectRatio="none" onPointerLeave={() => setPointer(undefined)}
          onPointerMove={event => setPointer((100 * event.offsetX) / event.currentTarget.clientWidth)}>
          <linearGradient id={fade} x2="0" y2="1"><stop stop-opacity=".25" /><stop offset="1" stop-opacity=".02" /></linearGradient>
          <path class="grid" d={`M0,0H100M0,50H100M0,100H100${pointed ? `M${x(pointed)},0V100` : ''}`} />
          <path fill={`url(#${fade})`} d={runs.map(run => `${line(run)}V100H${x(run[0]!)}Z`).join('')} />
          <path class="line" d={runs.map(line).join('')} />
        </svg>
        <div class="scale"><span>{write(top)}</span><span>{write(top / 2)}</span><span>0</span></div>
        <div class="times"><span>{Math.round(spanMs / 1000)} s ago</span><span>now</span></div>
      </div>
    </section>
  );
}

export function roundUp(value: number) {
  const power = 10 ** Math.floor(Math.log10(value));
  return power * [1, 2, 3, 4, 6, 8, 10].find(step => step * power >= value)!;
}
