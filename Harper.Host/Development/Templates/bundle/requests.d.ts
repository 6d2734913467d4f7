import type { Nodes } from './nodes.js';
export interface Answer {
    node: string;
    headers: Headers;
    bytes: ArrayBuffer;
    readonly text: string;
    isMissing: boolean;
}
/** Sends reads and writes until a node has answered them. */
export declare class Requests {
    #private;
    private readonly nodes;
    readonly timeoutMs: number;
    private readonly onSessionLost;
    constructor(nodes: Nodes, timeoutMs: number, onSessionLost?: () => void);
    get signedOut(): AbortSignal | undefined;
    /** Makes later requests see what a node has written for a device. */
    saw(session: string | null): void;
    send(method: string, path: string, value?: unknown, headers?: Record<string, string>): Promise<Answer>;
}
