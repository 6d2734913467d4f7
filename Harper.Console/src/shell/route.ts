// What is shown stands behind the # of the address, so that it can be bookmarked and passed on.
import { useLayoutEffect, useState } from 'preact/hooks';

export type Parameters = Record<string, string | undefined>;

export function link(page: string, parameters: Parameters = {}) {
  const query = new URLSearchParams(Object.entries(parameters).filter((entry): entry is [string, string] => !!entry[1]));
  return `#/${page}${query.size > 0 ? `?${query}` : ''}`;
}

export function go(page: string, parameters?: Parameters) {
  location.hash = link(page, parameters);
}

export function useRoute(): { page: string; parameters: Parameters } {
  const [, setHash] = useState(location.hash);
  useLayoutEffect(() => {
    const follow = () => setHash(location.hash);
    addEventListener('hashchange', follow);
    return () => removeEventListener('hashchange', follow);
  }, []);
  const [page = '', query] = location.hash.slice(2).split('?');
  return { page, parameters: Object.fromEntries(new URLSearchParams(query)) };
}
