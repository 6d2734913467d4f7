import { ownerOf, storage } from '../stores.js';
import { resultOf, type State, Store } from './store.js';

/**
 * A sign-in can end without a sign-out. The next person must not find the rows of that one, so they are removed unless a tab still uses them.
 * Writes that are waiting stay for their owner.
 */
export async function clearOtherStores(own: string): Promise<void> {
  const [, cluster] = ownerOf(own)!;
  for (const { name = '' } of await indexedDB.databases()) {
    const [user, itsCluster] = ownerOf(name) ?? [];
    // Rows that were read without a sign-in are public.
    if (name !== own && user && itsCluster === cluster) await navigator.locks.request(name, { ifAvailable: true }, lock => lock && clear(name));
  }
}

async function clear(name: string): Promise<void> {
  const store = await Store.open(name, () => undefined);
  try {
    await store.forget();
    const left = await store.writeQueue(async ({ state, writes, refused }) => {
      const stored: State = await resultOf(state.get(0));
      writes.delete(IDBKeyRange.upperBound(stored.answered));
      state.put({ ...stored, committed: [] }, 0);
      return await resultOf(writes.count()) + await resultOf(refused.count());
    });
    if (left > 0) return;
    storage()?.removeItem(name);
    indexedDB.deleteDatabase(name);
  } finally {
    store.close();
  }
}
