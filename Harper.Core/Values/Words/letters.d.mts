export function kindOf(sign: string): 'Separator' | 'Spaced' | 'Unspaced' | 'Apostrophe' | 'Ignored';

/** A letter without case and accents. */
export function folded(sign: string): string;
