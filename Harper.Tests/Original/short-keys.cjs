// An original makes several RSA keys of 4,096 bits when it installs itself, which is most of its first start. Here all get one of 2,048 bits, made once.
const crypto = require('node:crypto');
const fs = require('node:fs');
const path = require('node:path');
const { promisify } = require('node:util');

const { generateKeyPair, generateKeyPairSync } = crypto;

function keptPair({ publicKeyEncoding, privateKeyEncoding }) {
  const file = path.join(process.env.ORIGINAL_INSTALLATION, 'key.pem');
  if (!fs.existsSync(file)) {
    // The file appears whole or not at all, because other originals read it meanwhile.
    fs.writeFileSync(`${file}.${process.pid}`, generateKeyPairSync('rsa', { modulusLength: 2048 }).privateKey.export({ type: 'pkcs8', format: 'pem' }));
    fs.renameSync(`${file}.${process.pid}`, file);
  }
  const key = crypto.createPrivateKey(fs.readFileSync(file));
  const encoded = (part, encoding) => (encoding ? part.export(encoding) : part);
  return { publicKey: encoded(crypto.createPublicKey(key), publicKeyEncoding), privateKey: encoded(key, privateKeyEncoding) };
}

crypto.generateKeyPairSync = (type, options) => (type === 'rsa' ? keptPair(options) : generateKeyPairSync(type, options));
crypto.generateKeyPair = Object.assign((...all) => generateKeyPair(...all), { [promisify.custom]: async (...all) => crypto.generateKeyPairSync(...all) });
