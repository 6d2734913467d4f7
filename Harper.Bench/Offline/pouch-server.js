// PouchDB's own server on LevelDB, in the mode that its manual calls the fastest. It fills its database, and then says so.
import { createRequire } from 'node:module';

const [address, folder, count] = process.argv.slice(2), require = createRequire(`${process.env.PEER}/`);
const [express, PouchDB] = [require('express'), require('pouchdb').defaults({ prefix: `${folder}/` })];
const { rowsFrom } = await import('./rows.js');

const database = new PouchDB('rows');
for (let first = 0; first < count; first += 1000) await database.bulkDocs(rowsFrom(first, count).map(({ id, ...row }) => ({ _id: id, ...row })));
express()
  .get('/', (_, answer) => answer.send('<!doctype html><script src="pouchdb.js"></script>'))
  .get('/pouchdb.js', (_, answer) => answer.sendFile(`${process.env.PEER}/node_modules/pouchdb/dist/pouchdb.min.js`, { dotfiles: 'allow' }))
  .use('/db', require('express-pouchdb')(PouchDB, { mode: 'minimumForPouchDB' }))
  .listen(5984, address, () => process.send('ready'));
