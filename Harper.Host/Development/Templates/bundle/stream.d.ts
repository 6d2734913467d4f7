import type { Nodes } from './nodes.js';
import type { LiveResult } from './result.js';
/** The one connection of all live queries. It is opened anew whenever they change or it ends, and each query goes on from its place. */
export declare class LiveStream {
    #private;
    private readonly nodes;
    constructor(nodes: Nodes);
    /** Returns the function that ends the query. */
    add(result: LiveResult): () => void;
    close(): void;
}
