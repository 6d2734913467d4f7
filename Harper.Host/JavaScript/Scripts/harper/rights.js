// What a role allows on a table. The numbers are those of Grants.cs.
const { ADMITTED, isSuperUser, nameOf } = require('harper/resource');

const [READ, INSERT, UPDATE, DELETE] = [1, 2, 4, 8];

const grantsOf = (store, username) => JSON.parse(host.grants(store.database, store.name, username));

/** Whether the user's role has a right on the table and on the attributes of the data. If so, the role also limits what the request's class reads and replaces. */
function allows(instance, store, user, right, data) {
	if (isSuperUser(user)) return true;
	if (!user?.username) return false;
	const { table, attributes } = grantsOf(store, nameOf(user));
	if (!(table & right)) return false;
	// A message that is no object has no attributes that could be allowed.
	if (attributes && instance.getContext()?.method === 'PUBLISH' && (!data || typeof data !== 'object' || Array.isArray(data))) return false;
	if (attributes && Object.keys(data ?? {}).some((name) => name !== store.primaryKey && !(attributes[name] & right))) return false;
	const admitted = instance.getContext()?.[ADMITTED];
	if (admitted?.instance === instance) Object.assign(admitted, { reader: table & READ ? nameOf(user) : undefined, attributes });
	return true;
}

/** A put keeps the attributes that the role may not change, and those that it is not shown when it reads the record. */
function keepingOthers({ attributes, reader }, before, record) {
	const needed = reader ? UPDATE | READ : UPDATE;
	return { ...Object.fromEntries(Object.entries(before ?? {}).filter(([name]) => (attributes[name] & needed) !== needed)), ...record };
}

/** Every text of a query that may name an attribute, wherever it stands. */
function namesIn(part) {
	if (typeof part === 'string') return part.split('.');
	return Object.entries(part ?? {}).flatMap(([key, inner]) => (key === 'value' ? [] : namesIn(inner)));
}

/** Whether a client's query follows relationships into a table that its role may not read whole. */
function reachesForbidden(store, context, { select, conditions, sort, property }, body) {
	if (store.derived.length === 0) return false;
	const names = new Set(namesIn([select, conditions, sort, property, body]));
	const seen = new Set();
	const reaches = ({ derived }) => derived.some(({ name, database, table }) => {
		if (!table || !names.has(name) || seen.has(`${database}/${table}`)) return false;
		seen.add(`${database}/${table}`);
		const grants = grantsOf({ database, name: table }, nameOf(context.user));
		return !(grants.table & READ) || grants.attributes !== null || reaches(JSON.parse(host.table(database, table) ?? '{"derived":[]}'));
	});
	return reaches(store);
}

module.exports = { READ, INSERT, UPDATE, DELETE, allows, reachesForbidden, keepingOthers };
