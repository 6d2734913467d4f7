// Reads and writes the files in Blob attributes.
import { ask } from '../node/ask';
import { base64Of, bytesOf } from '../node/files';
import type { Value } from '../node/json';

export type StoredFile = { name: string; contentType: string; size: number; tag: string };
export interface FileAddress { database: string; table: string; id: Value; attribute: string }
export interface FilePiece { file: StoredFile; base64: string }

/** The console sends a file within its record. Every kind of table accepts this much. */
export const maxUploadBytes = 8_000_000;

export function isStoredFile(value: Value): value is StoredFile {
  if (typeof value !== 'object' || value === null || Object.keys(value).length !== 4) return false;
  const { name, contentType, size, tag } = value as Partial<StoredFile>;
  return typeof size === 'number' && [name, contentType, tag].every(member => typeof member === 'string');
}

/** The result has a generic media type, so that a browser never runs it as a page of the console. */
export async function readFile(address: FileAddress, first: FilePiece, stop?: AbortSignal): Promise<Blob> {
  let content = new Blob([bytesOf(first.base64)]);
  while (content.size < first.file.size) {
    const { file, base64 } = await ask<FilePiece>({ operation: 'read_blob', ...address, offset: content.size }, undefined, stop);
    if (file.tag !== first.file.tag || base64 === '') throw new Error('The file has changed meanwhile. Open the record again.');
    content = new Blob([content, bytesOf(base64)]);
  }
  return new Blob([content], { type: 'application/octet-stream' });
}

/** The node keeps the name of a file in its media type. */
export async function blobValueOf(file: File): Promise<Value> {
  const contentType = `${file.type || 'application/octet-stream'}; name*=utf-8''${encodeURIComponent(file.name)}`;
  return { contentType, base64: await base64Of(file) };
}
