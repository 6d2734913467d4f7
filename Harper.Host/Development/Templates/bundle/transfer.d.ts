/** In bytes of the request. */
export interface Progress {
    sent: number;
    total: number;
}
/** The idle timeout and the progress of one request. */
export declare class Transfer {
    #private;
    private readonly url;
    private readonly silenceMs;
    private readonly uploadBytes;
    private readonly onProgress?;
    readonly signal: AbortSignal;
    constructor(url: string, silenceMs: number, uploadBytes: number, onProgress?: ((progress: Progress) => void) | undefined);
    get isLarge(): boolean;
    sendUntracked(): void;
    noteSent(sent: number, total: number): void;
    /** The last report, which small and untracked uploads get too. */
    complete(): void;
    receive(answer: Response): Promise<ArrayBuffer>;
    abort(): void;
    end(): void;
}
/** Stands in for fetch, which does not report the progress of an upload. */
export declare function upload(address: string, { method, body, signal }: RequestInit & {
    signal: AbortSignal;
}, headers: Record<string, string>, transfer: Transfer): Promise<Response>;
