// The rules of word folding. letter-table.mjs makes the node's table from them, and the TypeScript client bundles them to search offline.

const accents = /[\u0300-\u036F]|[\u1AB0-\u1AFF]|[\u1DC0-\u1DFF]|[\u20D0-\u20FF]|[\uFE20-\uFE2F]|(?=\p{Mn})[\u0591-\u07FF\u0870-\u08FF\uFB1E]/u;
const invisible = /(?!\u200B)\p{Default_Ignorable_Code_Point}|\u0640/u;
// Includes what people type in place of an apostrophe, and the letters that they type as one: okina, primes, half rings, saltillo, geresh.
const apostrophes = /['`\u00B4\u02B9-\u02BF\u02C8\u02CA\u02CB\u02EE\u055A\u05F3\u2018\u2019\u201B\u2032\uA78B\uA78C\uFF07\uFF40]/u;
const letters = /[\p{L}\p{N}\p{M}]/u;
const unspaced = /[\p{scx=Han}\p{scx=Hiragana}\p{scx=Katakana}\p{sc=Thai}\p{sc=Lao}\p{sc=Khmer}\p{sc=Myanmar}]/u;

// Unicode does not take these apart, but whoever lacks their key types them so.
const plain = { æ: 'ae', œ: 'oe', ø: 'o', ł: 'l', đ: 'd', ð: 'd', þ: 'th', ħ: 'h', ŧ: 't' };

// Arabic, Persian and Urdu keyboards give different code points for kaf, yeh, heh and alef.
const arabicForms = { '\u0643': '\u06A9\u06AA', '\u064A': '\u0649\u06CC\u06D2', '\u0647': '\u0629\u06BE\u06C1\u06C3\u06D5', '\u0627': '\u0671' };
for (const [letter, forms] of Object.entries(arabicForms)) for (const form of forms) plain[form] = letter;

// Unicode encodes the decimal digits of every script in a run from 0 to 9.
function digitOf(sign) {
  let run = 0;
  while (/\p{Nd}/u.test(String.fromCodePoint(sign.codePointAt(0) - run))) run++;
  return run === 0 ? undefined : String((run - 1) % 10);
}

export function kindOf(sign) {
  if (apostrophes.test(sign)) return 'Apostrophe';
  if (accents.test(sign) || invisible.test(sign)) return 'Ignored';
  if (!letters.test(sign)) return 'Separator';
  return unspaced.test(sign) ? 'Unspaced' : 'Spaced';
}

const bare = text => Array.from(text.normalize('NFKD')).filter(sign => kindOf(sign) !== 'Ignored');
const small = sign => Array.from(sign.toLowerCase().toUpperCase(), one => one.toLowerCase()).join('');
export const folded = sign => bare(bare(sign).map(small).join('')).map(one => plain[one] ?? digitOf(one) ?? one).join('');
