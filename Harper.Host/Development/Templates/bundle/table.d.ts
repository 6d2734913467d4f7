import { type LiveOptions } from './result.js';
import type { Progress } from './transfer.js';
import type { Addition, FileAttribute, Insert, Key, Patch, Query, Selectable, Selected, TableType, Where } from './types.js';
export interface UploadOptions {
    /** Reports how much of a record with files is sent. A queued write reports in the device's `status.upload` instead. */
    onProgress?(progress: Progress): void;
}
export interface WriteOptions extends UploadOptions {
    /** The write fails with 412 unless the record has this version. Null: unless there is no record. */
    ifVersion?: string | null;
}
/** In a patch, adds to the stored number. Additions that cross on different nodes all count. */
export declare const add: (value: number | bigint) => Addition;
/** The records of an exported table. */
export declare class Table<T extends TableType> {
    #private;
    private readonly name;
    private readonly requests;
    private readonly stream;
    private readonly device?;
    private readonly path;
    get<S extends Selectable<T> = '*'>(key: Key<T>, { select }?: {
        select?: readonly S[];
    }): Promise<Selected<T, S> | undefined>;
    /** The record with its version, for `ifVersion`. */
    getVersioned(key: Key<T>): Promise<{
        record: T['record'];
        version: string;
    } | undefined>;
    /** The file in a Blob attribute. Undefined: there is no such record, or it has no file. */
    file(key: Key<T>, attribute: FileAttribute<T>): Promise<File | undefined>;
    /** The result of `file` as a URL within this page, as for an `<img>` that works offline. Release it with `URL.revokeObjectURL`. */
    fileUrl(key: Key<T>, attribute: FileAttribute<T>): Promise<string | undefined>;
    /** A URL of the file that needs no sign-in, as for an `<img>`. It ends after `expiresIn` seconds, or when the caller loses the record. */
    link(key: Key<T>, attribute: FileAttribute<T>, { expiresIn }?: {
        expiresIn?: number;
    }): Promise<string | undefined>;
    find<S extends Selectable<T> = '*'>(query?: Query<T, S>): Promise<Selected<T, S>[]>;
    count(where?: Where<T>): Promise<number>;
    /**
     * Calls the listener with the whole result, and again after each change of it. `mayBePartial` is true for a class that sends events of its own, since
     * nothing tells where its first records end. Returns the function that ends this.
     */
    live<S extends Selectable<T> = '*'>(query: Query<T, S>, listener: (records: Selected<T, S>[], mayBePartial: boolean) => void, options?: LiveOptions): () => void;
    /** Creates a record, and returns its key. Fails with 409 if the key is taken. */
    insert(record: Insert<T>, { onProgress }?: UploadOptions): Promise<Key<T>>;
    /** Creates or replaces a record. */
    put(key: Key<T>, record: Insert<T>, options?: WriteOptions): Promise<void>;
    /** Changes some attributes. Fails with 412 if there is no such record, so that a late edit does not bring a deleted one back. */
    patch(key: Key<T>, changes: Patch<T>, { ifVersion, onProgress }?: WriteOptions): Promise<void>;
    delete(key: Key<T>, options?: WriteOptions): Promise<void>;
    /** Reads a record and patches it, and begins again if somebody has changed it in between. Fails with 404 if there is none. */
    modify(key: Key<T>, change: (record: T['record']) => Patch<T> | Promise<Patch<T>>): Promise<void>;
}
