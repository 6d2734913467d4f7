/** Up to a thousand rows of about 130 bytes. */
export const rowsFrom = (first, count) => Array.from({ length: Math.min(1000, count - first) }, (_, at) => first + at).map(number => ({
  id: `row-${String(number).padStart(6, '0')}`, title: `Task number ${number} of a long list`, owner: `person-${number % 97}`, done: number % 3 === 0,
  votes: number % 11, due: 1.8e12 + number * 60_000,
}));
