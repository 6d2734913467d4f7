// The place of a live query says how far it has come in the changes of each node. It is a form, a count of transactions that were sent in part, those with
// four bytes of an index each, and then the whole ones. Each has the length of a node's name, the name, and a version.

/** For each node a version of its changes. */
export type Vector = Record<string, number>;

export interface Place {
  /** The result has all changes up to these. */
  whole: Vector;
  /** It has some of these too. */
  begun: Vector;
}

export function placeOf(text: string | undefined): Place {
  const bytes = Uint8Array.from(atob(text?.replaceAll('-', '+').replaceAll('_', '/') ?? ''), letter => letter.charCodeAt(0));
  const [view, place]: [DataView, Place] = [new DataView(bytes.buffer), { whole: {}, begun: {} }];
  for (let at = 2, parts = bytes[1]!; bytes[0] === 1 && at < bytes.length; parts--) {
    const end = at + 2 + view.getUint16(at), node = new TextDecoder().decode(bytes.subarray(at + 2, end));
    // Such names are no nodes, but notes that the nodes keep for themselves.
    if (!node.startsWith('~')) (parts > 0 ? place.begun : place.whole)[node] = view.getFloat64(end);
    at = end + (parts > 0 ? 12 : 8);
  }
  return place;
}

export function latestOf(vectors: Iterable<Vector | undefined>): Vector {
  const latest: Vector = {};
  for (const vector of vectors) for (const node in vector) latest[node] = Math.max(latest[node] ?? 0, vector[node]!);
  return latest;
}
