// The files of an application, as the archive that deploy_component takes.
import { packTar, unpackTar } from 'modern-tar';
import { ask } from '../node/ask';
import { base64Of, bytesOf } from '../node/files';
import type { Outcome } from '../parts/Warnings';

export interface Source { path: string; content: Blob; mode?: number }

/** `harper deploy` leaves these out too. */
const isLeftOut = (name: string) => name === '.git' || name === 'node_modules';

export async function pack(sources: Source[]) {
  const tar = await packTar(sources.map(({ path, content, mode }) => ({ header: { name: path, size: content.size, mode }, body: content })));
  return new Response(new Blob([tar as BlobPart]).stream().pipeThrough(new CompressionStream('gzip'))).blob();
}

export async function unpack(payload: string): Promise<Source[]> {
  const entries = await unpackTar(new Blob([bytesOf(payload)]).stream().pipeThrough(new DecompressionStream('gzip')));
  return entries.filter(({ header }) => header.type === 'file')
    .map(({ header, data }) => ({ path: header.name.replace(/^\.\//, ''), content: new Blob(data ? [data as BlobPart] : []), mode: header.mode }));
}

/** Paths keep the folder's own name at their top, which the node takes off. */
export const ofPicked = (files: File[]): Source[] =>
  files.map(file => ({ path: file.webkitRelativePath, content: file })).filter(({ path }) => !path.split('/').slice(1).some(isLeftOut));

export async function ofDropped(entry: FileSystemEntry): Promise<Source[]> {
  if (entry.isFile)
    return [{ path: entry.fullPath.slice(1), content: await new Promise<File>((take, fail) => (entry as FileSystemFileEntry).file(take, fail)) }];
  const [reader, sources] = [(entry as FileSystemDirectoryEntry).createReader(), [] as Source[]];
  const next = () => new Promise<FileSystemEntry[]>((take, fail) => reader.readEntries(take, fail));
  for (let some = await next(); some.length > 0; some = await next())
    for (const each of some) if (!isLeftOut(each.name)) sources.push(...await ofDropped(each));
  return sources;
}

/** The node gives each program of an installation five minutes. */
const deadlineMs = 15 * 60_000;

export async function deploy(project: string, what: Blob | string, reach: object) {
  const source = typeof what === 'string' ? { package: what } : { payload: await base64Of(what) };
  return ask<Outcome>({ operation: 'deploy_component', project, ...source, ...reach }, deadlineMs);
}
