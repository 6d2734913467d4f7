// The first steps with a tool for Node.js, which the argument names. PGHOST and its kin name the server, and the current folder is empty.
const { execFileSync } = require('node:child_process');
const { symlinkSync, writeFileSync, readFileSync } = require('node:fs');

const { PGHOST: host, PGUSER: user, PGPASSWORD: password, PGDATABASE: database, NODE_PATH: modules } = process.env;
/** @type {(value: unknown) => void} */
const show = (value) => console.log(JSON.stringify(value));

/** @type {Record<string, () => Promise<void>>} */
const tools = {
	async pg() {
		const pool = new (require('pg').Pool)();
		show((await pool.query('SELECT $1::text AS message', ['Hello'])).rows);
		await pool.query('CREATE TABLE visit (id bigserial PRIMARY KEY, token uuid DEFAULT gen_random_uuid(), at timestamptz DEFAULT now(), data jsonb)');
		show((await pool.query('INSERT INTO visit (data) VALUES ($1) RETURNING id, data, at <= now() AS past', [{ page: 1 }])).rows);
		await pool.end();
	},

	async knex() {
		const knex = require('knex')({ client: 'pg', connection: {} });
		const first = {
			up: () => knex.schema.createTable('users', (table) => {
				table.increments();
				table.string('name').notNullable().unique();
				table.enu('state', ['new', 'old']).defaultTo('new');
				table.timestamps(true, true);
			}).createTable('accounts', (table) => {
				table.increments();
				table.decimal('balance');
				table.jsonb('more');
				table.integer('user_id').references('users.id').onDelete('CASCADE');
			}),
			down: () => knex.schema.dropTable('accounts').dropTable('users'),
		};
		const migrationSource = { getMigrations: async () => ['first'], getMigrationName: String, getMigration: async () => first };
		show(await knex.migrate.latest({ migrationSource }));
		await knex.schema.alterTable('users', (table) => table.renameColumn('name', 'login'));
		const [{ id }] = await knex('users').insert({ login: 'ann' }).onConflict('login').merge().returning('id');
		await knex('accounts').insert({ user_id: id, balance: 1.5, more: { floor: 2 } });
		show(await knex('users').join('accounts', 'users.id', 'user_id').whereJsonPath('more', '$.floor', '>', 1).select('login', 'state', 'balance'));
		show(await knex('accounts').columnInfo());
		show(await knex.migrate.rollback({ migrationSource }));
		await knex.destroy();
	},

	async sequelize() {
		const { Sequelize, DataTypes } = require('sequelize');
		const db = new Sequelize(database, user, password, { host, dialect: 'postgres', logging: false });
		const name = { type: DataTypes.STRING, unique: true };
		const User = db.define('User', { name, birthday: DataTypes.DATEONLY, state: DataTypes.ENUM('new', 'old') });
		const Task = db.define('Task', { title: DataTypes.TEXT, price: DataTypes.DECIMAL(8, 2) });
		User.hasMany(Task);
		await db.authenticate();
		await db.sync({ force: true });
		await User.create({ name: 'ann', birthday: '1980-07-20', state: 'new', Tasks: [{ title: 'tea', price: 2.5 }] }, { include: Task });
		await db.sync();
		show((await User.findCreateFind({ where: { name: 'bob' } }))[1]);
		show(await User.findAll({ attributes: ['id', 'birthday', 'state'], include: { model: Task, attributes: ['price'] }, order: ['id'] }));
		show(Object.entries(await Task.describe()).sort());
		await db.drop({});
		await db.close();
	},

	async typeorm() {
		const { DataSource, EntitySchema } = require('typeorm');
		const id = { type: Number, primary: true, generated: true };
		/** @type {(columns: object) => Promise<import('typeorm').DataSource>} */
		const open = (columns) => new DataSource({
			type: 'postgres', host, username: user, password, database, synchronize: true,
			entities: [
				new EntitySchema({ name: 'author', columns: { id, name: { type: String, length: 40, unique: true }, ...columns } }),
				new EntitySchema({
					name: 'photo',
					columns: { id, views: { type: Number, default: 0 }, taken: { type: Date, createDate: true } },
					relations: { author: { type: 'many-to-one', target: 'author', cascade: true, onDelete: 'CASCADE' } },
				}),
			],
		}).initialize();
		const first = await open({});
		await first.getRepository('photo').save({ author: { name: 'ann' } });
		await first.destroy();
		const second = await open({ active: { type: Boolean, default: true } });
		show((await second.getRepository('photo').find({ relations: { author: true }, take: 5 })).map(({ views, author }) => [views, author]));
		show((await second.driver.createSchemaBuilder().log()).upQueries);
		await second.destroy();
	},

	async drizzle() {
		symlinkSync(modules, 'node_modules');
		const url = `postgres://${user}:${encodeURIComponent(password)}@${host}/${database}`;
		writeFileSync('drizzle.config.json', JSON.stringify({ dialect: 'postgresql', schema: 'schema.ts', out: 'pulled', dbCredentials: { url } }));
		/** @type {(command: string) => string} */
		const kit = (command) => execFileSync('node_modules/.bin/drizzle-kit', [command], { encoding: 'utf8' });
		for (const more of ['', 'age: integer().default(18),', 'age: integer().default(18),']) {
			writeFileSync('schema.ts', `import { integer, pgTable, serial, timestamp, varchar } from 'drizzle-orm/pg-core';
				export const users = pgTable('users', {
					id: integer().primaryKey().generatedAlwaysAsIdentity(), ${more} email: varchar({ length: 255 }).notNull().unique() });
				export const posts = pgTable('posts', {
					id: serial().primaryKey(), at: timestamp().defaultNow(), author: integer().references(() => users.id, { onDelete: 'cascade' }) });`);
			show(kit('push').match(/Changes applied|No changes detected/));
		}
		kit('pull');
		show(readFileSync('pulled/schema.ts', 'utf8').split('\n').slice(1).sort());
	},
};

tools[process.argv[2]]().then(() => console.log('done'));
