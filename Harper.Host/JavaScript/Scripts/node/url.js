// node:url.
const { URL } = require('web/url');

function fileURLToPath(url) {
	const { protocol, host: machine, pathname } = new URL(url);
	if (protocol !== 'file:' || machine !== '' || /%2f/i.test(pathname)) throw new TypeError('The URL must be of scheme file, without a host and without an encoded slash');
	return decodeURIComponent(pathname);
}

function pathToFileURL(path) {
	const whole = require('node/path').resolve(path);
	return Object.assign(new URL('file:///'), { pathname: (path.endsWith('/') && whole !== '/' ? `${whole}/` : whole).replace(/[%\\\t\r\n]/g, encodeURIComponent) });
}

module.exports = { URL, URLSearchParams: require('web/search-params').URLSearchParams, fileURLToPath, pathToFileURL };
