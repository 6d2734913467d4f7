import { type HarperError } from './error.js';
import { type Entry } from './order.js';
export interface LiveOptions {
    /** The query has ended, because it was refused or its person must sign in again. Without this a refusal is thrown as an uncaught error. */
    onError?(error: HarperError): void;
    /** The records have not been followed for two seconds (true), or are followed again (false). */
    onStale?(isStale: boolean): void;
    /** False: a client with the option `offline` does not store this result, as for a search that changes with each key. */
    keep?: boolean;
}
export type Listener = (records: any[], mayBePartial: boolean) => void;
/**
 * What the stream says of one query. `event` is its place, and `own` what the code of an application has sent. `whole` is false before the first records of
 * code that passes a table's subscription on, and true after them.
 */
export interface LiveEvent extends Entry {
    query: number;
    type?: string;
    event?: string;
    own?: LiveEvent | null;
    whole?: boolean;
    status: number;
    reason: string;
}
/** The records of one live query. Its listener sees a new beginning only when that is whole, or is told that nobody knows. */
export declare class LiveResult {
    #private;
    readonly path: string;
    private readonly terms;
    private readonly limit;
    private readonly listener;
    private readonly options;
    /** Where the query goes on, at any node. Undefined: it begins anew. */
    place?: string;
    protected entries: Map<string, Entry>;
    constructor(path: string, terms: string[], limit: number | undefined, listener: Listener, options: LiveOptions);
    /** All first records have come on the present connection. */
    get isWhole(): boolean;
    apply(happened: LiveEvent): void;
    /** Tells the listener what the events since the last call have done. */
    tell(): void;
    /** Notes that no events come for now. */
    interrupt(): void;
    /** A query that was served gets further tries, since its token may have ended, or one node may lack a new table or role. */
    outlasts(error: HarperError): boolean;
    end(error?: HarperError): void;
    /** The page has asked for this end, so without `onError` it is no uncaught error. */
    tellSignedOut(): void;
    protected show(mayBePartial: boolean): void;
    /** Goes on from records that a node has sent earlier. */
    protected resume(entries: Map<string, Entry>, place: string | undefined): void;
    protected put(key: string, entry: Entry): void;
    protected remove(key: string): void;
    protected beginAnew(): void;
}
