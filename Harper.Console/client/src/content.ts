import { parse } from './json.js';

const textual = /^(text\/|$)|charset=|[/+-](xml|javascript|yaml|toml|sql|graphql|urlencoded)\s*(;|$)/;

/** What an answer holds: the value of JSON, a text, or a Blob. Bytes that are no text in the named charset are never decoded. */
export function contentOf(bytes: ArrayBuffer, headers: Headers): unknown {
  if (bytes.byteLength === 0) return undefined;
  const type = headers.get('content-type')?.toLowerCase() ?? '';
  const isJson = type.includes('json');
  const text = isJson || textual.test(type) ? decoded(bytes, /charset="?([\w-]+)/.exec(type)?.[1]) : undefined;
  if (text === undefined) return new Blob([bytes], { type });
  return isJson ? parse(text) : text;
}

function decoded(bytes: ArrayBuffer, charset: string = 'utf-8'): string | undefined {
  try {
    return new TextDecoder(charset, { fatal: true }).decode(bytes);
  } catch {
    return undefined;
  }
}
