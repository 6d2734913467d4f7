// A node keeps all digits of whole numbers. Those that a number would round are read as bigint. Older browsers show a reviver no source, so they travel as texts.
const mark = `bigint${Math.random().toString(36).slice(2)}:`;
const tokens = /"[^"\\]*(?:\\.[^"\\]*)*"|-?\d[\d.eE+-]*/g;

export function parse<T>(text: string): T {
  if (!/(?<![.\w])\d{16}/.test(text)) return JSON.parse(text);
  const marked = text.replace(tokens, token => (/^-?\d{16,}$/.test(token) && String(Number(token)) !== token ? `"${mark}${token}"` : token));
  return JSON.parse(marked, (_, value) => (typeof value === 'string' && value.startsWith(mark) ? BigInt(value.slice(mark.length)) : value));
}

export function stringify(value: unknown): string {
  return JSON.stringify(value, function (this: Record<string, unknown>, name, part) {
    if (part === null && this[name] instanceof Date) throw new TypeError(`${name} is an invalid date, which would be stored as null`);
    if (part instanceof Set || part instanceof Map) throw new TypeError(`${name} is a ${part.constructor.name}, which would be stored as {}`);
    if (Array.isArray(part) && part.some(element => element instanceof Blob))
      throw new TypeError(`${name || 'The body'} is a list of files, which cannot be uploaded: store each file in a record of a related table`);
    if (part instanceof Blob || part instanceof ArrayBuffer)
      throw new TypeError(`${name || 'The body'} holds bytes, which would be lost: give a Blob attribute a File, or send base64`);
    if (typeof part === 'number' && !Number.isFinite(part)) throw new TypeError(`${name} is ${part}, which would be stored as null`);
    return typeof part === 'bigint' ? mark + part : part;
  }).replace(new RegExp(`"${mark}(-?\\d+)"`, 'g'), '$1');
}
