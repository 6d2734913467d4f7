import { mayCall, useAccess } from '../node/access';
import { type Live, useLive } from '../node/live';

/** The answer of `count_people`. Without a default role, sign-up is off at this node. */
export interface PeopleCounts { default_role: string | null; roles: { role: string; people: number }[] }

export function usePeopleCounts(): Live<PeopleCounts> {
  return useLive<PeopleCounts>(mayCall(useAccess(), 'count_people') && { operation: 'count_people' });
}
