export function fail() {
	throw new RangeError('out of stock');
}
