// better-auth's steps for PackagedApplicationSpecs: sign-up, sign-in and organizations.
const { betterAuth } = require('better-auth');
const { getMigrations } = require('better-auth/db/migration');
const { organization } = require('better-auth/plugins');
const { Pool } = require('pg');

const options = {
  database: new Pool(),
  baseURL: 'http://localhost',
  secret: 'only-for-this-spec-3f9a1c7e5b2d8046',
  emailAndPassword: { enabled: true },
  telemetry: { enabled: false },
  plugins: [organization()],
};
const body = { name: 'Ann', email: 'ann@example.com', password: 'a long password' };

const steps = {
  async install() {
    await (await getMigrations(options)).runMigrations();
    console.log((await getMigrations(options)).toBeCreated.length, 'tables missing');
  },

  async write() {
    const { api } = betterAuth(options);
    const { user } = await api.signUpEmail({ body });
    await api.createOrganization({ body: { name: 'Kennel', slug: 'kennel', userId: user.id } });
  },

  async read() {
    const { api } = betterAuth(options);
    const response = await api.signInEmail({ body, asResponse: true });
    const headers = new Headers({ cookie: response.headers.get('set-cookie') });
    const { name, members } = await api.getFullOrganization({ headers, query: { organizationSlug: 'kennel' } });
    console.log(name, members[0].user.name, members[0].role, (await api.listSessions({ headers })).length);
  },
};

steps[process.argv[2]]().then(() => options.database.end()).then(() => console.log('done'));
