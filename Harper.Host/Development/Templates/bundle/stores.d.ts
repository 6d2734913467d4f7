export interface SignOutOptions {
    /** Signs out although writes are waiting on this device. They are lost. */
    discard?: boolean;
}
/** The name of a store, in IndexedDB and in the list. */
export declare const storeOf: (user: string, cluster: string) => string;
/** Undefined: the name is not that of a store. */
export declare const ownerOf: (store: string) => [user: string, cluster: string] | undefined;
export declare const storesOf: (user: string | undefined) => string[];
/** Removes the stores of a person who signs out. That also ends their use in all tabs. */
export declare function removeStores(user: string | undefined, { discard }: SignOutOptions): void;
/** Undefined: this is no page, or its browser lets it store nothing. */
export declare function storage(): Storage | undefined;
