// Splits texts into words as FoldedText.cs does, and searches them as SoughtWords.cs does.
import { folded, kindOf } from '../../../../Harper.Core/Values/Words/letters.mjs';
import { isNumber } from './schema.js';

const mostCached = 10_000;

/** The folded form of each character, as its letters with their kinds. */
const forms = new Map<string, [letter: string, kind: string][]>();

function formOf(sign: string): [letter: string, kind: string][] {
  if (!forms.has(sign)) {
    if (forms.size === mostCached) forms.clear();
    const isLetter = ['Spaced', 'Unspaced'].includes(kindOf(sign));
    forms.set(sign, Array.from(isLetter ? folded(sign) : sign, letter => [letter, kindOf(letter)]));
  }
  return forms.get(sign)!;
}

/** A stored word with an apostrophe counts by its parts and as a whole. A sought one counts only as a whole. */
function wordsOf(text: string, isSought: boolean): string[] {
  let spaced = '', last = 'Separator';
  for (const sign of text) {
    for (const [letter, kind] of formOf(sign)) {
      if (kind === 'Ignored') continue;
      if (kind === 'Apostrophe' && last === 'Spaced') spaced += "'";
      else {
        if (kind === 'Spaced' || kind === 'Unspaced') spaced += kind === last ? letter : ` ${letter}`;
        last = kind;
      }
    }
  }
  return spaced.split(' ').flatMap(word => [word.replaceAll("'", ''), ...!isSought && word.includes("'") ? word.split("'") : []]).filter(Boolean);
}

export function hasWords(values: unknown[], comparator: string, sought: string): boolean {
  const text = values.flat().filter(value => typeof value === 'string' || isNumber(value)).join(' ');
  const present = ` ${wordsOf(text, false).join(' ')} `, wanted = wordsOf(sought, true);
  const found = wanted.map((word, at) => {
    if (kindOf([...word][0]!) === 'Unspaced') return present.includes(word);
    return present.includes(comparator === 'matchesPrefix' && at === wanted.length - 1 ? ` ${word}` : ` ${word} `);
  });
  return found.includes(true) && (comparator === 'matches' || !found.includes(false));
}
