// A service worker. It stores the files that offline-files.js lists, so that the page opens without a network.
importScripts('offline-files.js');

/**
 * With a `version`, the files are one build: they are stored together, and used until the next build is complete.
 * Without one, the network is asked first.
 * @type {{ files: string[], marker: string, version?: string }}
 */
const { files, marker, version } = self.offline;

/** On a poor network the copy is used after this time. A file that arrives later is there for the next start. */
const PATIENCE_MS = 1000;

const pageUrl = registration.scope;
const cacheName = `${pageUrl} ${version ?? ''}`;
const urls = [pageUrl, ...files.map((file) => new URL(file, location).href)];
let slowUntil = 0;

addEventListener('install', (event) => {
  skipWaiting();
  event.waitUntil(Promise.all(urls.map(async (url) => store(url, await fetchOwn(url)))));
});

addEventListener('activate', (event) => event.waitUntil(removeOtherVersions()));

addEventListener('fetch', (event) => {
  const address = event.request.url.replace(/[?#].*/, '');
  const url = address === `${pageUrl}index.html` ? pageUrl : address;
  if (event.request.method !== 'GET' || !urls.includes(url)) return;
  const answer = version ? caches.match(url, { cacheName }) : freshOrCopy(url, event);
  event.respondWith(answer.then((found) => found ?? fetch(event.request)));
});

/** @type {(url: string, answer: Response) => Promise<void>} */
const store = async (url, answer) => (await caches.open(cacheName)).put(url, answer);

async function removeOtherVersions() {
  for (const name of await caches.keys()) {
    if (name !== cacheName && name.split(' ')[0] === pageUrl) await caches.delete(name);
  }
}

/**
 * Fails unless the application itself answers. A proxy may send its maintenance page for any URL, even with status 200.
 * @param {string} url
 */
async function fetchOwn(url) {
  const answer = await fetch(url, { cache: 'no-cache' });
  if (answer.ok && !answer.redirected && await isOwn(url, answer)) return answer;
  throw new Error(`${url} is not the file that offline-files.js describes (status ${answer.status})`);
}

/** @type {(url: string, answer: Response) => Promise<boolean>} */
async function isOwn(url, answer) {
  if (url === pageUrl) return (await answer.clone().text()).includes(marker);
  if (answer.headers.get('content-type')?.startsWith('text/html') && !url.endsWith('.html')) return false;
  // Without the ETag of a node, a file is trusted only while the page is served too.
  return /"[0-9a-f]{24}(gzip|br)?"/.test(answer.headers.get('etag') ?? '') || (await fetchOwn(pageUrl)).ok;
}

/**
 * Once a file was late, the others of the page do not wait.
 * @type {(url: string, event: FetchEvent) => Promise<Response | undefined>}
 */
async function freshOrCopy(url, event) {
  const fresh = fetchOwn(url).then((answer) => store(url, answer.clone()).then(() => answer, () => answer), () => undefined);
  event.waitUntil(fresh);
  const late = new Promise((resolve) => setTimeout(resolve, performance.now() < slowUntil ? 0 : PATIENCE_MS, 'late'));
  const first = await Promise.race([fresh, late]);
  if (first instanceof Response) return first;
  if (first === 'late' && performance.now() >= slowUntil) slowUntil = performance.now() + 5 * PATIENCE_MS;
  return await caches.match(url, { cacheName }) ?? fresh;
}
