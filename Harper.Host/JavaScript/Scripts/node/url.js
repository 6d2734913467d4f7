// node:url.
const { URL } = require('web/url');

module.exports = {
	URL,
	URLSearchParams: require('web/search-params').URLSearchParams,
	fileURLToPath: (url) => decodeURIComponent(new URL(url).pathname),
	pathToFileURL: (path) => Object.assign(new URL('file:///'), { pathname: require('node/path').resolve(path).replaceAll('%', '%25') }),
};
