// Which people have an offline store in this browser. The list lies in `localStorage`, so that a sign-out finds the stores on any page, and at once.
import { HarperError } from './error.js';

export interface SignOutOptions {
  /** Signs out although writes are waiting on this device. They are lost. */
  discard?: boolean;
}

const prefix = 'harper.device ';

/** The name of a store, in IndexedDB and in the list. */
export const storeOf = (user: string, cluster: string): string => prefix + JSON.stringify([user, cluster]);

/** Undefined: the name is not that of a store. */
export const ownerOf = (store: string): [user: string, cluster: string] | undefined =>
  (store.startsWith(prefix) ? JSON.parse(store.slice(prefix.length)) : undefined);

export const storesOf = (user: string | undefined): string[] => Object.keys(storage() ?? {}).filter(key => user !== undefined && ownerOf(key)?.[0] === user);

/** Removes the stores of a person who signs out. That also ends their use in all tabs. */
export function removeStores(user: string | undefined, { discard }: SignOutOptions): void {
  const stores = storesOf(user), waiting = stores.reduce((sum, store) => sum + Number(storage()!.getItem(store)), 0);
  if (waiting > 0 && !discard)
    throw new HarperError(409, `${waiting} write(s) have not left this device: connect first, or sign out with { discard: true } and lose them`);
  for (const store of stores) {
    storage()!.removeItem(store);
    indexedDB.deleteDatabase(store);
  }
}

/** Undefined: this is no page, or its browser lets it store nothing. */
export function storage(): Storage | undefined {
  try {
    return 'document' in globalThis ? localStorage : undefined;
  } catch {
    return undefined;
  }
}
