// What people are told about the connection and about failed changes. The node's own messages are meant for developers.

/** @type {Record<string, string>} */
const ACTIONS = { insert: 'The new', delete: 'The removal of a' };

/** @param {{ isOnline?: boolean, waiting?: number, upload?: { sent: number, total: number } }} status */
export function describeStatus({ isOnline, waiting = 0, upload }) {
  return [
    isOnline === false && 'Offline',
    waiting > 0 && `${waiting} ${waiting === 1 ? 'change' : 'changes'} waiting`,
    isOnline && upload && `${Math.floor(100 * upload.sent / upload.total)}% sent`,
  ].filter(Boolean).join(' · ');
}

/** @param {{ status?: number, message: string }} error */
export function describeError({ status, message }) {
  if (status === 0) return 'There is no connection. Try again when you are online.';
  if (status === 507) return 'There is no storage space left.';
  return message;
}

/**
 * @param {{
 *   changes: { kind: string, table: string, value?: Record<string, unknown> }[],
 *   error: { status: number, mayHaveWritten?: boolean },
 * }} refusal
 */
export function describeRefusal({ changes: [{ kind, table, value }], error }) {
  const label = value?.title ?? value?.name ?? value?.user;
  const what = `${ACTIONS[kind] ?? 'The change to a'} ${table.toLowerCase()}${label ? ` “${label}”` : ''}`;
  if (error.mayHaveWritten) return `${what} may not have been saved. Check before you send it again.`;
  return `${what} was not saved. ${reasonOf(error.status)}`;
}

/** @param {number} status */
function reasonOf(status) {
  switch (status) {
    case 400: return 'Something in it is not valid.';
    case 403: return 'You are not allowed to do this. You may no longer be in the team.';
    case 404: case 410: case 412: return 'It was deleted, or you no longer have access to it.';
    case 409: return 'It conflicts with another change.';
    case 413: return 'It is too large.';
    default: return 'The server did not accept it.';
  }
}
