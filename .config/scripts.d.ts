// boot.js hands each script of an isolate the functions of the host.
declare const host: Record<string, any>;
