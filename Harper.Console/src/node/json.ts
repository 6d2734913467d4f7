// A node keeps all digits of whole numbers. A rounded key would name another record, so numbers beyond 2^53 are read and written as bigint.
export type Value = null | boolean | number | bigint | string | Value[] | Row;
export type Row = { [attribute: string]: Value };

export function parse(text: string): Value {
  return JSON.parse(text, /(?<![.\w])(\d{16}|[\d.]+[eE]\+?\d{3})/.test(text) ? exactly : undefined);
}

function exactly(_: string, value: unknown, context?: { source: string }) {
  if (typeof value !== 'number' || Math.abs(value) <= Number.MAX_SAFE_INTEGER) return value;
  if (!context) throw new Error('This browser would round a large number. Please use a newer one.');
  if (/^-?\d+$/.test(context.source)) return BigInt(context.source);
  if (!Number.isFinite(value)) throw new Error(`${context.source} is too large for a number`);
  return value;
}

export function stringify(value: unknown, indent?: number): string {
  const json = JSON as JSON & { rawJSON(text: string): unknown };
  return json.stringify(value, (_, part) => (typeof part === 'bigint' ? json.rawJSON(String(part)) : part), indent);
}

export const asText = (value: Value) => (typeof value === 'string' ? value : stringify(value));

/** Users name attributes and tables as they like, also `constructor`. */
export const own = <T>(holder: Record<string, T> | undefined, name: string) => (holder && Object.hasOwn(holder, name) ? holder[name] : undefined);
