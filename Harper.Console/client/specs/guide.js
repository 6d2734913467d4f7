// The examples of the guide, and a fresh folder in which they are typed.
import { execFile } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { promisify } from 'node:util';
import { folder } from '../../specs/nodes.js';

const guide = readFileSync('../docs/guides/typescript.md', 'utf8');

export const examples = language => [...guide.matchAll(new RegExp(`^\`\`\`${language} .*\n([^]*?)^\`\`\``, 'gm'))].map(found => found[1]);

export const save = (path, text) => writeFileSync(`${folder}/${path}`, text);

export async function type(commands, environment) {
  // npm has told this process of the console's project, which the fresh one must not inherit.
  const own = Object.fromEntries(Object.entries(process.env).filter(([name]) => !name.startsWith('npm_')));
  const env = { ...own, npm_config_offline: 'true', npm_config_audit: 'false', npm_config_update_notifier: 'false', ...environment };
  const running = promisify(execFile)('bash', ['-ec', `harper() { dotnet "$HARPER_DLL" "$@"; }\n${commands}`], { cwd: folder, env, timeout: 300_000 });
  return running.then(({ stdout }) => stdout, failure => { throw new Error(failure.message + failure.stdout); });
}
