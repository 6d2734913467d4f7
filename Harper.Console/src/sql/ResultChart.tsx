import { useState } from 'preact/hooks';
import { roundUp } from '../cluster/Chart';
import { holdsTimes } from '../data/Cell';
import { count, moment } from '../format';
import { asText, own, type Row } from '../node/json';
import { Segments, Select } from '../parts/basics';

/** `place` is the label as a number or a time, or NaN. */
interface Point { label: string; place: number; value: number | null }
interface Scale { low: number; high: number }

const mostBars = 30, mostOnLine = 5000;
const figure = new Intl.NumberFormat('en', { maximumSignificantDigits: 4, maximumFractionDigits: 2, roundingPriority: 'morePrecision' }).format;

/** One column of numbers, in the order of the rows. */
export function ResultChart({ rows, names, figures }: { rows: Row[]; names: string[]; figures: string[] }) {
  const [y, setY] = useState(figures.findLast(name => !holdsTimes(name, rows)) ?? figures[0]!);
  const [x, setX] = useState(names.find(name => name !== y) ?? y);
  const isTime = holdsTimes(x, rows);
  const isSeries = figures.includes(x) || /^\d{4}-\d\d/.test(asText(own(rows[0], x) ?? null));
  const [kind, setKind] = useState<'Bars' | 'Line'>(isSeries && rows.length > 8 ? 'Line' : 'Bars');

  const points = rows.slice(0, kind === 'Bars' ? mostBars : mostOnLine).map((row): Point => {
    const [label = null, value] = [own(row, x), own(row, y)];
    const place = typeof label === 'number' ? label : /^\d{4}-\d\d/.test(String(label)) ? Date.parse(String(label)) : NaN;
    return { place, label: isTime ? moment(label as number) : asText(label), value: value == null ? null : Number(value) };
  });
  const values = points.map(({ value }) => value ?? 0);
  const [low, high] = [Math.min(0, ...values), Math.max(0, ...values)];
  return (
    <>
      <div class="toolbar">
        <Segments label="Kind of chart" value={kind} options={['Bars', 'Line']} onChange={setKind} />
        <Select label="Values" value={y} options={figures} onChange={setY} />
        <span class="muted">by</span>
        <Select label="Labels" value={x} options={names} onChange={setX} />
        {points.length < rows.length && <small>The first {count(points.length)} of {count(rows.length)} rows</small>}
      </div>
      {kind === 'Bars'
        ? <Bars title={`${y} by ${x}`} points={points} low={low} high={high === low ? 1 : high} />
        : <Line title={`${y} by ${x}`} points={points} low={low && -roundUp(-low)} high={high ? roundUp(high) : +!low} />}
    </>
  );
}

function Bars({ title, points, low, high }: { title: string; points: Point[] } & Scale) {
  const share = (value: number) => `${(100 * value) / (high - low)}%`;
  return (
    <ol class="bars" aria-label={title}>
      {points.map(({ label, value }) => (
        <li>
          <span class="cut" title={label}>{label}</span>
          <span>{value !== null && <i style={{ marginLeft: share(Math.min(0, value) - low), width: share(Math.abs(value)) }} />}</span>
          <b>{value === null ? '–' : figure(value)}</b>
        </li>
      ))}
    </ol>
  );
}

function Line({ title, points, low, high }: { title: string; points: Point[] } & Scale) {
  const [pointer, setPointer] = useState<number>();
  const last = points.length - 1;
  // Rising numbers and times keep their distances. Other labels stand evenly.
  const isRising = points.every(({ place }, index) => place > (points[index - 1]?.place ?? -Infinity));
  const places = points.map(({ place }, index) => (isRising ? place - points[0]!.place : index));
  const x = (index: number) => (last ? (100 * places[index]!) / places[last]! : 50);
  const y = (value: number) => 100 - (100 * (value - low)) / (high - low);
  const nearest = (share: number) => places.reduce((best, _, index) => (Math.abs(x(index) - share) < Math.abs(x(best) - share) ? index : best), 0);
  // A null is a gap, and a step of no length makes a lone point a dot.
  const line = points.map(({ value }, index) => (value === null ? '' : `${points[index - 1]?.value == null ? 'M' : 'L'}${x(index)},${y(value)}h0`)).join('');
  const pointed = points[pointer ?? last] ?? points[last]!;
  return (
    <div class="chart series">
      <p><strong class="figure">{pointed.value === null ? '–' : figure(pointed.value)}</strong> <span class="muted">at {pointed.label}</span></p>
      <div class="plot" role="img" aria-label={`${title}, from ${points[0]!.label} to ${points[last]!.label}`}>
        <svg viewBox="0 0 100 100" preserveAspectRatio="none" onPointerLeave={() => setPointer(undefined)}
          onPointerMove={event => setPointer(nearest((100 * event.offsetX) / event.currentTarget.clientWidth))}>
          <path class="grid" d={`M0,0H100M0,50H100M0,100H100${pointer === undefined ? '' : `M${x(pointer)},0V100`}`} />
          <path class="line" d={line} />
        </svg>
        <div class="scale"><span>{figure(high)}</span><span>{figure((high + low) / 2)}</span><span>{figure(low)}</span></div>
        <div class="times"><span class="cut">{points[0]!.label}</span><span class="cut">{points[last]!.label}</span></div>
      </div>
    </div>
  );
}
