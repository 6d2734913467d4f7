// The token of X-Harper-Session, with which any node shows a client its own writes. It is a form, eight bytes for its node, and marks of sixteen bytes.
const form = '\x01', headBytes = 9, mostMarks = 100;

/** How long requests wait for changes that no node has, as after the loss of the node that took them. */
const patienceMs = 5000;

export class Session {
  token?: string;
  #lackedSince?: number;

  /** An answer's token covers the one that was sent, but not those of the answers that have come meanwhile. */
  take(sent: string | undefined, answered: string): void {
    this.#lackedSince = undefined;
    this.token = !this.token || this.token === sent || this.token === answered ? answered : merged(this.token, answered);
  }

  /** Notes that a node has waited in vain since `askedAt`. True: that has lasted too long, and the token is given up. */
  lack(askedAt: number): boolean {
    if (!this.token || performance.now() - (this.#lackedSince ??= askedAt) < patienceMs) return false;
    this.token = this.#lackedSince = undefined;
    return true;
  }
}

function merged(own: string, answered: string): string {
  const both = [own, answered].map(token => atob(token.replaceAll('-', '+').replaceAll('_', '/')));
  if (both.some(bytes => bytes[0] !== form)) return answered;
  const marks = both.flatMap(bytes => bytes.slice(headBytes).match(/.{16}/gs) ?? []).sort((a, b) => versionOf(b) - versionOf(a));
  const newestBy = (from: number) => marks.filter((mark, at) => marks.findIndex(other => other.startsWith(mark.slice(from, 8), from)) === at);
  // A mark names a database and an origin, with four bytes each. Where some must go, the newest of each origin stays, as it does on a node.
  const bytes = form.padEnd(headBytes, '\0') + [...new Set([...newestBy(4), ...newestBy(0)])].slice(0, mostMarks).join('');
  return btoa(bytes).replaceAll('+', '-').replaceAll('/', '_').replaceAll('=', '');
}

const versionOf = (mark: string): number => Math.abs(new DataView(Uint8Array.from(mark, letter => letter.charCodeAt(0)).buffer).getFloat64(8));
