// An original makes several RSA keys of 4,096 bits when it installs itself, which is most of its first start. Keys of 2,048 bits take a tenth of the time.
const crypto = require('node:crypto');
const { promisify } = require('node:util');

const shorter = make => (type, options, ...rest) => make(type, type === 'rsa' ? { ...options, modulusLength: 2048 } : options, ...rest);
crypto.generateKeyPair = Object.assign(shorter(crypto.generateKeyPair), { [promisify.custom]: shorter(promisify(crypto.generateKeyPair)) });
crypto.generateKeyPairSync = shorter(crypto.generateKeyPairSync);
