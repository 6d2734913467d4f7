// The bundle of Harper.Host/JavaScript/Packages has no types.
declare module 'packages/*';
