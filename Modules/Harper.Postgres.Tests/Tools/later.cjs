// The later pages of a tool for Node.js, which the argument names: further migrations, their reversal, and reading the schema back.
const { execFileSync } = require('node:child_process');
const { symlinkSync, writeFileSync, readFileSync } = require('node:fs');

const { PGHOST: host, PGUSER: user, PGPASSWORD: password, PGDATABASE: database, NODE_PATH: modules } = process.env;

/** Takes each step, also after one has failed. @type {(...all: (() => unknown)[]) => Promise<void>} */
const steps = async (...all) => {
	for (const [place, step] of all.entries()) {
		const result = await (async () => step())().catch((error) => `failed: ${error.message}`);
		console.log(place, typeof result === 'string' ? result : JSON.stringify(result ?? null, null, 1));
	}
};

/** @type {(done: PromiseLike<unknown>) => PromiseLike<void>} */
const quietly = (done) => done.then(() => {});

/** @type {Record<string, () => Promise<void>>} */
const tools = {
	async knex() {
		const knex = require('knex')({ client: 'pg', connection: {} });
		const shop = () => knex.schema.withSchema('shop');
		/** @type {Record<string, import('knex').Knex.Migration>} */
		const migrations = {
			one: {
				up: (db) => db.schema.createSchema('shop').then(() => db.schema.withSchema('shop').createTable('items', (table) => {
					table.bigIncrements();
					table.uuid('code').defaultTo(knex.fn.uuid());
					table.string('name', 20).comment('as printed').index();
					table.enu('size', ['s', 'm'], { useNative: true, enumName: 'size' });
					table.integer('stock').checkPositive();
					table.jsonb('more');
				})),
				down: (db) => db.schema.dropSchema('shop', true),
			},
			two: {
				up: (db) => db.schema.withSchema('shop').alterTable('items', (table) => {
					table.text('name').notNullable().defaultTo('').alter();
					table.unique(['name', 'size'], { deferrable: 'deferred' });
					table.dropChecks('items_stock_check');
				}),
				down: (db) => db.schema.withSchema('shop').alterTable('items', (table) => table.dropUnique(['name', 'size']).setNullable('name')),
			},
		};
		/** @type {import('knex').Knex.MigrationSource<string>} */
		const migrationSource = { getMigrations: async () => ['one', 'two'], getMigrationName: String, getMigration: async (name) => migrations[name] };
		await steps(
			() => knex.migrate.up({ migrationSource }),
			() => knex.batchInsert('shop.items', [{ name: 'tea', size: 's', more: { a: [1] } }, { name: 'cup', stock: 2 }]).returning('id'),
			() => knex.migrate.latest({ migrationSource }),
			() => knex('items').withSchema('shop').columnInfo(),
			async () => [await shop().hasTable('items'), await knex.schema.hasTable('items'), await shop().hasColumn('items', 'size')],
			() => knex('shop.items').whereJsonSupersetOf('more', { a: [1] }).select('name', knex.jsonSet('more', '$.b', '2', 'changed')),
			() => quietly(knex.schema.createView('names', (view) => view.as(knex('shop.items').select('name'))).renameView('names', 'labels')),
			() => quietly(knex.schema.createTableLike('spare', 'shop.items').dropView('labels').dropTable('spare')),
			() => knex.migrate.down({ migrationSource }),
			() => knex.migrate.rollback({ migrationSource }, true),
		);
		await knex.destroy();
	},

	async sequelize() {
		const { Sequelize, DataTypes, Op } = require('sequelize');
		const db = new Sequelize(database, user, password, { host, dialect: 'postgres', logging: false });
		const sql = db.getQueryInterface();
		const User = db.define('User', { name: { type: DataTypes.STRING, unique: true }, state: DataTypes.ENUM('new', 'old'), more: DataTypes.JSONB });
		const Task = db.define('Task', { title: DataTypes.TEXT, tags: DataTypes.ARRAY(DataTypes.TEXT) }, { paranoid: true });
		db.define('Note', { kind: DataTypes.ENUM('a') }, { schema: 'work' });
		User.hasMany(Task);
		await steps(
			() => quietly(db.createSchema('work', {}).then(() => db.sync())),
			() => quietly(User.bulkCreate([{ name: 'ann', more: { a: { b: 1 } } }, { name: 'bob' }], { updateOnDuplicate: ['more'] })),
			() => quietly(db.sync({ alter: true })),
			async () => (await User.findCreateFind({ where: { name: 'cy' } }))[1],
			async () => (await User.upsert({ id: 1, name: 'ann', state: 'old' }))[0].get('state'),
			async () => (await Task.create({ UserId: 1, tags: ['a'] }).then((task) => task.destroy())) && Task.count({ paranoid: false }),
			() => User.findAndCountAll({ attributes: ['id'], where: { 'more.a.b': { [Op.gt]: 0 } }, include: Task, limit: 2 }),
			() => sql.addColumn('Users', 'kind', { type: DataTypes.ENUM('a', 'b'), defaultValue: 'a', allowNull: false }).then(() => {}),
			() => quietly(sql.changeColumn('Users', 'name', { type: DataTypes.TEXT, allowNull: false })),
			() => quietly(sql.renameColumn('Users', 'kind', 'sort')),
			() => quietly(sql.addConstraint('Users', { type: 'check', fields: ['name'], where: { name: { [Op.ne]: '' } } })),
			() => quietly(sql.addIndex('Users', ['sort', 'name'], { concurrently: true, where: { sort: 'a' } })),
			async () => Object.entries(await sql.describeTable('Users')).sort(),
			async () => /** @type {{ definition: string }[]} */ (await sql.showIndex('Users')).map((index) => index.definition),
			() => sql.getForeignKeyReferencesForTable(Task.getTableName()),
			async () => [await db.showAllSchemas({}), await sql.showAllTables()],
			() => quietly(sql.removeConstraint('Users', 'Users_name_ck').then(() => sql.removeColumn('Users', 'sort'))),
			() => quietly(db.truncate({ cascade: true, restartIdentity: true, force: true })),
			() => quietly(db.dropAllSchemas({}).then(() => sql.dropAllTables()).then(() => sql.dropAllEnums())),
		);
		await db.close();
	},

	async typeorm() {
		const { DataSource, EntitySchema } = require('typeorm');
		/** @type {(columns: object) => Promise<import('typeorm').DataSource>} */
		const open = (columns) => new DataSource({
			type: 'postgres', host, username: user, password, database,
			entities: [
				new EntitySchema({ name: 'author', schema: 'people', columns: { id: { type: 'uuid', primary: true, generated: 'uuid' }, ...columns } }),
				new EntitySchema({
					name: 'photo',
					columns: { id: { type: Number, primary: true, generated: true }, version: { type: Number, version: true } },
					relations: { authors: { type: 'many-to-many', target: 'author', joinTable: true, cascade: true } },
					checks: [{ expression: 'version > 0' }],
				}),
			],
		}).initialize();
		const first = await open({ name: { type: String }, role: { type: 'enum', enum: ['a', 'b'], default: 'a' } });
		const second = await open({ login: { type: String, unique: true }, role: { type: 'enum', enum: ['a', 'b', 'c'], default: 'c', comment: 'why' } });
		const runner = second.createQueryRunner();
		/** @type {import('typeorm/driver/SqlInMemory').SqlInMemory} */
		let change;
		await steps(
			() => runner.createSchema('people', true).then(() => first.synchronize()),
			async () => (await first.getRepository('photo').save({ authors: [{ name: 'ann' }] })).version,
			async () => (await first.driver.createSchemaBuilder().log()).upQueries,
			async () => (change = await second.driver.createSchemaBuilder().log()).upQueries.map(({ query }) => query),
			() => second.synchronize(),
			async () => (await second.getRepository('photo').findAndCount({ relations: { authors: true }, take: 2 }))[0][0].authors[0].login,
			async () => (await second.driver.createSchemaBuilder().log()).upQueries,
			() => second.transaction(async (all) => { for (const { query } of change.downQueries.reverse()) await all.query(query); }),
			() => second.runMigrations(),
			() => second.dropDatabase(),
		);
		await runner.release();
		await Promise.all([first.destroy(), second.destroy()]);
	},

	async drizzle() {
		symlinkSync(modules, 'node_modules');
		const url = `postgres://${user}:${encodeURIComponent(password)}@${host}/${database}`;
		const settings = { dialect: 'postgresql', schema: 'schema.ts', schemaFilter: ['public', 'auth'], dbCredentials: { url } };
		writeFileSync('drizzle.config.json', JSON.stringify(settings));
		/** @type {(...command: string[]) => string} */
		const kit = (...command) => execFileSync('node_modules/.bin/drizzle-kit', command, { encoding: 'utf8' });
		const db = require('drizzle-orm/node-postgres').drizzle(url);
		/** @type {(more: string) => Promise<unknown>} */
		const migrate = async (more) => {
			writeFileSync('schema.ts', `import { integer, pgSchema, pgTable, serial, text } from 'drizzle-orm/pg-core';
				export const auth = pgSchema('auth');
				export const role = auth.enum('role', ['guest', 'admin']);
				export const users = auth.table('users', { id: serial().primaryKey(), role: role().default('guest') });
				export const posts = pgTable('posts', { id: serial().primaryKey(), ${more} author: integer().references(() => users.id) });`);
			kit('generate');
			const migration = require('drizzle-orm/node-postgres/migrator').migrate(db, { migrationsFolder: 'drizzle' });
			const failure = await migration.catch((error) => error.cause.code);
			return [failure, (await db.execute('SELECT * FROM (SELECT count(*) FROM drizzle.__drizzle_migrations) applied LEFT JOIN posts ON true')).rows];
		};
		const more = 'votes: integer().default(0), title: text().notNull(),';
		await steps(
			() => migrate(''),
			() => quietly(db.execute('INSERT INTO auth.users DEFAULT VALUES; INSERT INTO posts (author) VALUES (1)')),
			() => migrate(more),
			() => db.execute('DELETE FROM posts').then(() => migrate(more)),
			() => kit('pull') && readFileSync('drizzle/schema.ts', 'utf8').split('\n').slice(1).sort(),
		);
		await db.$client.end();
	},

	async prisma() {
		const engines = require(`${modules}/@prisma/schema-engine-wasm/schema_engine_bg.js`);
		const compiled = new WebAssembly.Module(readFileSync(`${modules}/@prisma/schema-engine-wasm/schema_engine_bg.wasm`));
		const { exports } = new WebAssembly.Instance(compiled, { './schema_engine_bg.js': engines });
		engines.__wbg_set_wasm(exports);
		/** @type {() => void} */ (exports.__wbindgen_start)();

		// This version of the adapter does not know the types "char" and name, which its own engine reads from the catalog.
		const { prototype } = require('pg/lib/result');
		const { addFields } = prototype;
		prototype.addFields = function (/** @type {{ dataTypeID: number }[]} */ fields) {
			for (const field of fields) field.dataTypeID = { 18: 25, 19: 25, 1003: 1009 }[field.dataTypeID] ?? field.dataTypeID;
			addFields.call(this, fields);
		};
		const adapter = new (require('@prisma/adapter-pg').PrismaPg)({ allowExitOnIdle: true });
		const source = 'datasource db {\n provider = "postgresql"\n url = "postgres://"\n schemas = ["public", "auth"]\n}\n';
		/** @type {(roles: string, more: string) => { files: { path: string, content: string }[] }} */
		const schemaOf = (roles, more) => ({
			files: [{
				path: 'schema.prisma',
				content: source + `enum Role { ${roles}; @@schema("auth") }
					model User { id Int @id @default(autoincrement()); role Role @default(A); posts Post[]; ${more}; @@schema("auth") }
					model Tag { name String @id @db.VarChar(20); posts Post[]; @@schema("public") }
					model Post {
						id String @id @default(dbgenerated("gen_random_uuid()")) @db.Uuid; at DateTime @default(now()); price Decimal?; words String[] @default([])
						user User @relation(fields: [by], references: [id], onDelete: Cascade); by Int; tags Tag[]; @@index([at(sort: Desc)]); @@schema("public")
					}
					`.replace(/; /g, '\n').replace(/\{ /g, '{\n').replace(/ \}/g, '\n}'),
			}],
		});
		const [first, second] = [schemaOf('A; B', 'age String?'), schemaOf('A; C', 'age Int?; mail String @unique @default("")')];
		const bound = require('@prisma/driver-adapter-utils').bindMigrationAwareSqlAdapterFactory(adapter);
		const engine = await engines.SchemaEngine.new({ datamodels: [['schema.prisma', first.files[0].content]] }, () => {}, bound);
		const filters = { externalTables: [], externalEnums: [] };
		/** @type {object[]} */
		const migrationDirectories = [];
		const migrationsList = { baseDir: '.', lockfile: { path: 'lock', content: null }, shadowDbInitScript: '', migrationDirectories };
		/** @type {(path: string, from: object, schema: object) => Promise<string>} */
		const migrate = async (path, from, schema) => {
			const { stdout: value } = await engine.diff({ from, to: { tag: 'schemaDatamodel', ...schema }, script: true, filters });
			migrationDirectories.push({ path, migrationFile: { path: 'migration.sql', content: { tag: 'ok', value } } });
			return value + (await engine.applyMigrations({ migrationsList, filters })).appliedMigrationNames;
		};
		await steps(
			() => migrate('one', { tag: 'empty' }, first),
			() => engine.dbExecute({ datasourceType: { tag: 'url', url: 'postgres://' }, script: 'INSERT INTO auth."User" DEFAULT VALUES' }),
			() => migrate('two', { tag: 'schemaDatamodel', ...first }, second),
			() => engine.diagnoseMigrationHistory({ migrationsList, optInToShadowDatabase: false, filters }),
			async () => (await engine.introspect({ schema: second, baseDirectoryPath: '.', force: false, compositeTypeDepth: 0 })).schema.files[0].content,
			() => engine.reset({ filter: filters }),
			() => engine.schemaPush({ force: true, schema: first, filters }),
			() => engine.schemaPush({ force: true, schema: first, filters }),
		);
	},
};

tools[process.argv[2]]().then(() => process.stdout.write('done\n', () => process.exit()));
