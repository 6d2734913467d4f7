// An application for field inspections in Chromium, behind nginx. The specs share one node, and run in this order.
import { after } from 'node:test';
import { specifyParity } from './parity.js';
import { specifyResilience } from './resilience.js';
import { stop } from './site.js';

after(stop);
specifyParity();
specifyResilience();
