// The host of a URL in its one spelling, so that code which compares it with an address is not misled by another.
/** @type {(part: string) => number} */
function numberOf(part) {
	if (/^0x[\da-f]*$/.test(part)) return Number.parseInt(`0${part.slice(2)}`, 16);
	return /^0[0-7]*$/.test(part) ? Number.parseInt(part, 8) : /^[1-9]\d*$/.test(part) ? Number(part) : Number.NaN;
}

/** @type {(name: string) => string | undefined} */
function ipv4(name) {
	const parts = name.replace(/\.$/, '').split('.').map(numberOf);
	const last = parts.pop() ?? Number.NaN;
	if (parts.length > 3 || !parts.every((part) => part < 256) || !(last < 256 ** (4 - parts.length))) return undefined;
	const address = parts.reduce((sum, part, at) => sum + part * 256 ** (3 - at), last);
	return [24, 16, 8, 0].map((shift) => (address >>> shift) & 255).join('.');
}

/** @type {(text: string) => string | undefined} */
function ipv6(text) {
	const inHex = text.replace(/(?<=:)\d+(\.\d+){3}$/, (end) => {
		const [a, b, c, d] = end.split('.').map(Number);
		return ipv4(end) === end ? `${(a * 256 + b).toString(16)}:${(c * 256 + d).toString(16)}` : end;
	});
	const [before, after, more] = inHex.split('::').map((half) => (half ? half.split(':') : []));
	const missing = 8 - before.length - (after?.length ?? 0);
	if (more || (after ? missing < 1 : missing !== 0)) return undefined;
	const groups = [...before, ...Array(missing).fill('0'), ...(after ?? [])];
	if (!groups.every((group) => /^[\da-f]{1,4}$/.test(group))) return undefined;
	const whole = `:${groups.map((group) => Number.parseInt(group, 16).toString(16)).join(':')}:`;
	const [longest] = (whole.match(/(:0){2,}(?=:)/g) ?? []).sort((one, other) => other.length - one.length);
	return `[${(longest ? whole.replace(`${longest}:`, '::') : whole).replace(/^:(?!:)|(?<!:):$/g, '')}]`;
}

/**
 * @param {string} text
 * @param {boolean} isSpecial the scheme is one whose hosts are names of the internet
 * @returns {string | undefined} nothing if the text is no host
 */
function hostOf(text, isSpecial) {
	if (/^\[.*\]$/.test(text)) return ipv6(text.slice(1, -1).toLowerCase());
	const name = isSpecial ? require('web/search-params').unescape(text).toLowerCase() : text.toWellFormed().replace(/[^\0-~]+/g, encodeURIComponent);
	if (/[\0- #/:<>?@[\\\]^|]/.test(name) || (isSpecial && name.includes('%'))) return undefined;
	const ascii = /[^!-~]/.test(name) ? host.asciiHost(name) : name;
	return isSpecial && /(^|\.)(\d+|0x[\da-f]*)\.?$/.test(ascii) ? ipv4(ascii) : ascii;
}

module.exports = { hostOf };
