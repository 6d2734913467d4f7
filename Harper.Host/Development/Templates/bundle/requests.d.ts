import type { Nodes } from './nodes.js';
import { type Progress } from './transfer.js';
export interface Answer {
    node: string;
    headers: Headers;
    bytes: ArrayBuffer;
    readonly text: string;
    isMissing: boolean;
    status: number;
}
export interface SendOptions {
    onProgress?(progress: Progress): void;
    /** Is awaited after each attempt that may not have reached a node. It throws to end the request. */
    checkConnection?(): Promise<void>;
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
    send(method: string, path: string, value?: unknown, headers?: Record<string, string>, options?: SendOptions): Promise<Answer>;
}
