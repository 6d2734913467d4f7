// Which class answers which path. `server.resources` shows these with the exported tables and the classes of other applications.
const { databases } = require('harper/databases');
const { STORE } = require('harper/table');

const classes = new Map();

function entries() {
	const exported = Object.values(databases).flatMap(Object.values).map((Table) => [Table[STORE].path, Table]).filter(([path]) => path !== null);
	return new Map([...exported, ...require('harper/neighbours').standIns(), ...classes].map(([path, Resource]) => [path, { path, Resource }]));
}

const resources = {
	set: (path, Class) => void classes.set(path.replace(/^\/+|\/+$/g, ''), Class),
	get: (path) => entries().get(path),
	keys: () => entries().keys(),
	values: () => entries().values(),
	[Symbol.iterator]: () => entries().entries(),

	getMatch(url) {
		const matches = [...entries().values()].filter(({ path }) => path === '' || `${url.split('?')[0]}/`.startsWith(`${path}/`));
		const [longest] = matches.sort((one, other) => other.path.length - one.path.length);
		return longest && { ...longest, relativeURL: url.slice(longest.path.length) };
	},
};

module.exports = { classes, resources };
