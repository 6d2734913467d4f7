import type { HarperError } from '../error.js';
import type { Insert, Key, Patch, TableType } from '../types.js';
export interface OfflineOptions {
    /** Whose store this is. Needed where `auth` is a token or a function, which do not say. */
    user?: string;
    /** Tells the stores apart if one origin uses several clusters. */
    cluster?: string;
    /** How many results stay when no page shows them any more. By default 50. */
    mostQueries?: number;
    /**
     * A write was refused, and is taken back. One tab gets it, and gets it again after a restart unless this has returned or resolved.
     * Without this the refusal is thrown as an uncaught error.
     */
    onRefused?(refusal: Refusal): void | Promise<void>;
    onStatus?(status: Status): void;
}
export interface QueuedChange {
    table: string;
    kind: 'insert' | 'put' | 'patch' | 'delete';
    key: unknown;
    value: Record<string, unknown>;
}
/** One transaction of the queue. */
export interface QueuedWrite {
    changes: QueuedChange[];
}
export interface Refusal extends QueuedWrite {
    error: HarperError;
}
export interface Status {
    /** How many writes no node has confirmed yet. */
    waiting: number;
    /** Undefined: the first contact is still being tried. */
    isOnline?: boolean;
    /** The browser has promised not to remove the store when it needs room. */
    isPersistent: boolean;
    /** Why the last attempt to reach a node or to send has failed. */
    problem?: HarperError;
}
/** The writes of a table within a transaction. */
export interface TableWrites<T extends TableType> {
    insert(record: Insert<T>): Key<T>;
    put(key: Key<T>, record: Insert<T>): void;
    patch(key: Key<T>, changes: Patch<T>): void;
    delete(key: Key<T>): void;
}
/** The store of one person in this browser. All tabs share it. */
export interface Device<Tables extends Record<keyof Tables, TableType>> {
    readonly status: Status;
    /** The writes that no node has confirmed yet, the oldest first. */
    waiting(): QueuedWrite[];
    /** Resolves when no write is waiting. */
    sent(): Promise<void>;
    /** Queues the writes that `write` makes before it returns. They take effect together or not at all, and must be of one database. */
    transaction(write: (table: <Path extends keyof Tables & string>(path: Path) => TableWrites<Tables[Path]>) => void): Promise<void>;
    /** Removes the store, as the sign-out of a login does. Fails with 409 while writes are waiting, unless `discard` is set. */
    clear(options?: {
        discard?: boolean;
    }): void;
}
