// The rules of setResidency and setResidencyById, which the host asks about single records.
const { HarperError, withPlaces } = require('harper/errors');
const { beginCall } = require('harper/turns');
const { decode } = require('harper/values');

const rules = new Map();
let isDeclared = false;

function setRule({ database, name: table }, rule, byKey) {
	if (isDeclared) throw new HarperError(500, 'A rule of residency must be set while the application loads');
	rules.set(`${database}/${table}`, { database, table, byKey, rule });
}

function declareRules() {
	isDeclared = true;
	return [...rules.values()].filter(({ rule }) => rule);
}

async function place(id, table, keyOrRecord) {
	const call = beginCall(id, `The residency of ${table}`);
	try {
		const where = (await rules.get(table).rule(decode(keyOrRecord), {})) ?? null;
		if (where !== null && !Number.isInteger(where) && !(Array.isArray(where) && where.every((name) => typeof name === 'string')))
			throw new TypeError('A rule of residency returns the names of nodes, the number of a shard, or nothing');
		call.reply(200, 0, JSON.stringify(where));
	} catch (error) {
		call.refuse(new HarperError(500, withPlaces(error)));
	}
}

module.exports = { setRule, declareRules, place };
