import type { HarperError } from '../error.js';
import type { Progress } from '../transfer.js';
import type { Insert, Key, Patch, TableType } from '../types.js';
export interface OfflineOptions {
    /** Whose store this is. Needed where `auth` is a token or a function, which do not say. */
    user?: string;
    /** Tells the stores apart if one origin uses several clusters. */
    cluster?: string;
    /** How many results stay when no page shows them any more. By default 50. */
    mostQueries?: number;
    /** How many bytes of uploaded and downloaded files stay available offline. By default 100 MB. Files of waiting writes do not count. */
    fileCacheBytes?: number;
    /**
     * A write was refused, and has moved to `device.refused()`. One tab gets it, and gets it again after a restart unless this has returned or resolved.
     * In an application that uses neither, the refusal is thrown as an uncaught error.
     */
    onRefused?(refusal: RefusedWrite): void | Promise<void>;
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
export interface RefusedWrite extends Refusal {
    id: number;
}
export interface Status {
    /** How many writes no node has confirmed yet. */
    waiting: number;
    /** How many writes `device.refused()` lists. Undefined: the store is still being read. */
    refused?: number;
    /** The progress of the request that carries files or many writes, in whichever tab. Undefined: none is under way. */
    upload?: Progress;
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
    /** The refused writes with their files, the oldest first. Once an application has called this, each stays until it is resent or discarded. */
    refused(): Promise<RefusedWrite[]>;
    /** Replaces the changes of a refused write, which stays in the list. Fails with 404 if it is not there, and with 400 if a value does not fit. */
    correct(id: number, changes: readonly QueuedChange[]): Promise<void>;
    /**
     * Moves refused writes to the end of the queue, in their original order. By default all but those with `error.mayHaveWritten`.
     * An unknown id is skipped, because another tab may have resent or discarded that write.
     */
    resend(ids?: readonly number[]): Promise<void>;
    discard(ids: readonly number[]): Promise<void>;
    /** Resolves when no write is waiting. */
    sent(): Promise<void>;
    /** Queues the writes that `write` makes before it returns. They take effect together or not at all, and must be of one database. */
    transaction(write: (table: <Path extends keyof Tables & string>(path: Path) => TableWrites<Tables[Path]>) => void): Promise<void>;
    /** Removes the store, as the sign-out of a login does. Fails with 409 while writes are waiting, unless `discard` is set. */
    clear(options?: {
        discard?: boolean;
    }): void;
}
