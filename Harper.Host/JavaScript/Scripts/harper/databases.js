// `databases` and `tables`. The class of a table is made when it is first named, so tables that are created later are found too.
const { Store } = require('harper/store');
const { Table, STORE } = require('harper/table');

const stores = [];

function classOf(database, name) {
	if (host.table(database, name) === undefined) return undefined;
	const store = new Store(database, name);
	store.Class = Object.defineProperty(class extends Table {}, 'name', { value: name });
	stores.push(store);
	define(store);
	return store.Class;
}

/** Gives a class the present definition of its table. */
function define(store) {
	Object.assign(store, JSON.parse(host.table(store.database, store.name) ?? '{}'));
	store.blobs = store.attributes.filter(({ type }) => type === 'Blob').map(({ name }) => name);
	const attributes = [...store.attributes, ...store.derived].map((attribute) => ({ ...attribute, attribute: attribute.name }));
	Object.assign(store.Class, { [STORE]: store, tableName: store.name, databaseName: store.database, primaryKey: store.primaryKey, attributes });

	// Relationships and computed attributes are read when the code asks for them.
	const withDerived = {};
	for (const { name: select } of store.derived.filter((derived) => !(derived.name in Table.prototype))) {
		const property = {
			configurable: true,
			get() {
				return store.derive(this, this instanceof Table ? this.getRecord() : this, select);
			},
		};
		for (const prototype of [withDerived, store.Class.prototype]) Object.defineProperty(prototype, select, property);
	}
	store.dress = store.derived.length > 0 ? (record) => Object.setPrototypeOf(record, withDerived) : (record) => record;
}

function directory(names, make) {
	const find = (known, name) => {
		if (name in known || typeof name !== 'string') return known[name];
		const made = make(name);
		return made && (known[name] = made);
	};
	return new Proxy(Object.create(null), {
		get: find,
		has: (known, name) => find(known, name) !== undefined,
		ownKeys: names,
		getOwnPropertyDescriptor: (known, name) => find(known, name) && Object.getOwnPropertyDescriptor(known, name),
	});
}

const databaseNames = () => JSON.parse(host.databaseNames());
const tablesOf = (database) => directory(() => JSON.parse(host.tableNames(database)), (name) => classOf(database, name));
const databases = directory(() => databaseNames().filter((name) => name !== 'system'), (name) => (name === 'data' || databaseNames().includes(name) ? tablesOf(name) : undefined));

module.exports = { databases, tables: databases.data, stores, define };
