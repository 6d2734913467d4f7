// A service worker. It keeps a copy of the page's files, so that the page opens without a network. List every file that the page needs.
const FILES = ['./', 'index.html', 'style.css', 'teams.css', 'page.js', 'dom.js', 'harper/index.js', 'harper/offline.js'];

/** On a poor network the copy is used after this time. A file that arrives later is there for the next start. */
const PATIENCE_MS = 1000;

const cache = caches.open(registration.scope);
const urls = FILES.map((file) => new URL(file, location).href);
let slowUntil = 0;

addEventListener('install', (event) => {
  skipWaiting();
  event.waitUntil(cache.then((copies) => copies.addAll(FILES)));
});

addEventListener('fetch', (event) => {
  const url = event.request.url.replace(/[?#].*/, '');
  if (event.request.method !== 'GET' || !urls.includes(url)) return;
  const fresh = fetchAndKeep(url);
  event.waitUntil(fresh.catch(() => undefined));
  event.respondWith(freshOrCopy(url, fresh));
});

async function fetchAndKeep(url) {
  const answer = await fetch(url);
  if (answer.ok) await (await cache).put(url, answer.clone()).catch(() => undefined);
  return answer;
}

/** Once a file was late, the others of the page do not wait. */
async function freshOrCopy(url, fresh) {
  const late = new Promise((resolve) => setTimeout(resolve, performance.now() < slowUntil ? 0 : PATIENCE_MS, 'late'));
  const first = await Promise.race([fresh.catch(() => undefined), late]);
  if (first?.ok) return first;
  if (first === 'late' && performance.now() >= slowUntil) slowUntil = performance.now() + 5 * PATIENCE_MS;
  return await (await cache).match(url) ?? fresh;
}
