// Lists, reads and writes with node's pg. PGHOST and its kin name the server.
const { Client } = require('pg');

/** @returns {Promise<void>} */
async function main() {
	const db = new Client();
	await db.connect();
	/** @type {(text: string, values?: unknown[]) => Promise<void>} */
	const show = (text, values) => db.query(text, values).then(
		({ command, rowCount, rows }) => console.log(command, rowCount, JSON.stringify(rows)),
		(error) => console.log(error.code));
	await show('SELECT tablename FROM pg_tables WHERE schemaname = $1 AND tablename = ANY($2) ORDER BY 1', ['data', ['dog', 'breed']]);
	await show('SELECT * FROM dog WHERE age >= $1 AND born < $2 ORDER BY id LIMIT $3', [2, new Date(2e12), 5]);
	await show('INSERT INTO dog (id, name, tags, good) VALUES ($1, $2, $3, $4) RETURNING *', [901, "O'Neil\\", { a: [1] }, true]);
	await show('INSERT INTO dog (id) VALUES ($1)', [901]);
	await show('UPDATE dog SET age = coalesce(age, 0) + $2 WHERE id = $1 RETURNING age', [901, 2]);
	await show('DELETE FROM dog WHERE id > $1', [900]);
	await db.end();
}

void main();
