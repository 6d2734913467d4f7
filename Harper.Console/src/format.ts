// Figures as people read them. A figure that is not known is a dash, never a zero.
const whole = new Intl.NumberFormat('en', { maximumFractionDigits: 0 });
const rough = new Intl.NumberFormat('en', { notation: 'compact', maximumSignificantDigits: 3 });
const orDash = (write: (value: number) => string) => (value: number | null | undefined) => (value == null ? '–' : write(value));
const short = (value: number) => whole.format(value).length > 1 ? whole.format(value) : String(+value.toFixed(1));

export const count = orDash(whole.format);
export const compact = orDash(value => (value < 1000 ? short(value) : rough.format(value)));
export const rate = orDash(value => `${compact(value)}/s`);
export const percent = orDash(share => `${whole.format(share * 100)}%`);
export const plural = (value: number, one: string, many = `${one}s`) => `${count(value)} ${value === 1 ? one : many}`;

const inUnits = (units: [size: number, name: string][]) => orDash(value => {
  const [size, name] = units.findLast(([size]) => Math.abs(value) >= size) ?? units[0]!;
  return `${short(value / size)} ${name}`;
});

export const dayMs = 86_400_000;
export const bytes = inUnits([[1, 'B'], [1e3, 'kB'], [1e6, 'MB'], [1e9, 'GB'], [1e12, 'TB']]);
export const duration = inUnits([[1, 'ms'], [1000, 's'], [60_000, 'min'], [3_600_000, 'h'], [dayMs, 'd']]);

// The Swedish form of a date is that of ISO 8601, in the browser's time zone.
export const date = orDash(ms => new Date(ms).toLocaleDateString('sv'));
export const time = orDash(ms => new Date(ms).toLocaleTimeString('sv'));
export const moment = orDash(ms => `${date(ms)} ${time(ms)}`);

export const byName = new Intl.Collator('en', { numeric: true }).compare;
export const matches = (text: string, wanted: string) => text.toLowerCase().includes(wanted.trim().toLowerCase());
export const capital = (text: string) => text.charAt(0).toUpperCase() + text.slice(1);
export const shellWord = (text: string) => (/^[\w.:/-]+$/.test(text) ? text : `'${text.replaceAll("'", "'\\''")}'`);
