// The errors that the node itself throws at an application.
class HarperError extends Error {
	constructor(statusCode, message, name) {
		super(message);
		this.statusCode = statusCode;
		this.name = name ?? ({ 401: 'AccessViolation', 403: 'AccessViolation', 404: 'HdbError' }[statusCode] ?? (statusCode < 500 ? 'ClientError' : 'ServerError'));
	}
}

/** Reads what V8Engine.Describe wrote. */
function fromHost(text) {
	const [, status = 500, kind = 'Error', message = text] = /^(\d{3}) (\S+) (.*)$/s.exec(text) ?? [];
	if (kind === 'TypeError') return new TypeError(message);
	if (kind === 'Error') return Object.assign(new Error(message), { code: /^E[A-Z]+(?=:)/.exec(message)?.[0] });
	return new HarperError(Number(status), message, kind === '-' ? undefined : kind);
}

/** An error with the places in the application's files that led to it. */
function withPlaces(error) {
	if (!(error instanceof Error)) return String(error);
	const [, ...frames] = String(error.stack).split(/\n(?=\s+at )/);
	const lines = (error.name === 'LoadError' ? error.message.replace(/^(Error: )+/, '') : [String(error), ...frames].join('\n')).split('\n');
	return lines.filter((line) => !/^\s+at /.test(line) || /[ (]\/app\//.test(line)).map((line) => line.replace(/ -> .*/, '').trim()).join(' ').replace(/([ (])\/app\//g, '$1');
}

const absent = (what) => () => {
	throw new HarperError(501, `${what} is not available on this node (docs/guides/javascript.md)`);
};

module.exports = { HarperError, fromHost, withPlaces, absent };
