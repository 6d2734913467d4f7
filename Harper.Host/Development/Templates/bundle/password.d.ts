import { type Options } from './nodes.js';
import { type SignOutOptions } from './stores.js';
/** The sign-in of a person who has a password at the nodes. All tabs share it, through `localStorage`. Pass it to `connect` as `auth`. */
export declare class PasswordLogin {
    #private;
    private constructor();
    /** Goes on with the session that this browser has, and asks a node whether people can sign up. `url` is as for `connect`. */
    static of(url?: Options['url'], options?: Pick<Options, 'fetch' | 'timeoutMs'>): Promise<PasswordLogin>;
    /** False: the node has no `authentication.signUp.role`, or lacks that role. */
    get isOffered(): boolean;
    /** The person as rules by row know it, such as `@ann`. Undefined: nobody is signed in. */
    get user(): string | undefined;
    /** Is aborted when the person signs out, also in another tab, and when the nodes have ended the session. */
    get signedOut(): AbortSignal;
    /** Creates a person, and signs in. Fails with 409 if the name is taken. `details` are for the application's check. */
    signUp(name: string, password: string, details?: unknown): Promise<void>;
    signIn(name: string, password: string): Promise<void>;
    /** Ends all other sessions of the person. */
    changePassword(password: string, newPassword: string): Promise<void>;
    /** The user of the person with this name, for an invitation. Undefined: there is no such person. */
    find(name: string): Promise<string | undefined>;
    /**
     * Forgets the session at once, and removes the person's offline store. Fails with 409, and does nothing, while writes are waiting there.
     * Fails also if no node could be told, since a copy of its token then still holds.
     */
    signOut(options?: SignOutOptions): Promise<void>;
    token(refused?: string): Promise<string | undefined>;
}
