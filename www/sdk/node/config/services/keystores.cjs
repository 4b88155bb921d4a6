// Reads Java's keystores. It is bundled by itself (scripts/bundle-sdk.mjs), and loaded when a file has one.
const jks = require('jks-js')
const { asn1, pem, pkcs12, pki } = require('node-forge')

const JKS_MAGIC = 0xfeedfeed

/**
 * All keys and certificates of a JKS or PKCS #12 store. As in Java, the contents decide the format.
 * @param {Buffer} bytes
 * @param {string} password
 * @param {string | false} keyPassword false if no key is needed
 */
exports.toPem = (bytes, password, keyPassword) =>
  (bytes.readUInt32BE() === JKS_MAGIC ? ofJks(bytes, password, keyPassword) : ofPkcs12(bytes, password)).join('\n')

/**
 * @param {Buffer} bytes
 * @param {string} password
 * @param {string | false} keyPassword
 */
const ofJks = (bytes, password, keyPassword) =>
  jks.parseJks(bytes, password).flatMap((entry) => {
    const chain = 'chain' in entry ? entry.chain : [entry.cert]
    const certificates = chain.map(({ value }) => pem.encode({ type: 'CERTIFICATE', body: value.toString('latin1') }))
    const hasKey = 'chain' in entry && keyPassword !== false
    return hasKey ? [jks.decrypt(entry.protectedPrivateKey, keyPassword), ...certificates] : certificates[0]
  })

/**
 * jks-js would fail on an entry without an alias, as OpenSSL writes it.
 * @param {Buffer} bytes
 * @param {string} password
 */
const ofPkcs12 = (bytes, password) =>
  pkcs12
    .pkcs12FromAsn1(asn1.fromDer(bytes.toString('latin1')), password)
    .safeContents.flatMap(({ safeBags }) => safeBags)
    .map((bag) => {
      if (bag.key) return pki.privateKeyToPem(bag.key)
      if (bag.cert) return pki.certificateToPem(bag.cert)
      // The library decodes only RSA.
      const type = bag.type === pki.oids.certBag ? 'CERTIFICATE' : 'PRIVATE KEY'
      return pem.encode({ type, body: asn1.toDer(bag.asn1).getBytes() })
    })
