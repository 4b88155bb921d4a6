// A .zip gives the files that were packed, or is refused. Python's zipfile is the second opinion.
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { test } from 'node:test'
import { zipSync } from 'fflate'
import { pack, unpack } from '../../../www/sdk/archive.js'
import { capped } from '../../support/system/capped.mjs'

const bytesOf = (text) => new TextEncoder().encode(text)
const FILES = { 'a/one.log': bytesOf('one '.repeat(20)), 'a/empty': bytesOf(''), 'b/둘.txt': bytesOf('two') }
const textsOf = (files) => Object.entries(files).map(([path, bytes]) => [path, Buffer.from(bytes).toString()])
const many = (count) => Object.fromEntries(Array.from({ length: count }, (_, n) => [`f${n}`, Uint8Array.of(n)]))
const python = (code, input) =>
  execFileSync('python3', ['-c', `import io, sys, zipfile\n${code}`], { input, maxBuffer: 1 << 30 })
const MODULES = { archive: './www/sdk/archive.js', zlib: 'node:zlib' }

test('more than 65,535 files are written as zip64, and read again, also by Python', () => {
  for (const count of [3, 65_535, 66_000]) {
    const zip = pack(many(count))
    const files = unpack('a.zip', zip)
    assert.deepEqual([Object.keys(files).length, ...files[`f${count - 1}`]], [count, (count - 1) % 256])
    const code = `data = sys.stdin.buffer.read(); z = zipfile.ZipFile(io.BytesIO(data))
print(len(z.namelist()), zipfile._EndRecData(io.BytesIO(data))[4], z.read('f2'), z.read(z.namelist()[-1])[0])`
    assert.equal(python(code, zip).toString(), `${count} ${count} b'\\x02' ${(count - 1) % 256}\n`)
  }
})

test('a .zip whose count of files has overflowed, as the first releases wrote it, gives all files', () => {
  assert.equal(Object.keys(unpack('a.zip', zipSync(many(65_540), { level: 0 }))).length, 65_540)
})

test('what other programs write is read: Deflate, descriptors, zip64 fields, comments, folders and their litter', () => {
  const write = (prepare, slash, more = []) => `${prepare}
with zipfile.ZipFile(out, 'w', zipfile.ZIP_DEFLATED) as z:
    z.comment = b'a comment'
    for name, text in ${JSON.stringify([...textsOf(FILES), ...more])}: z.writestr(name.replace('/', ${slash}), text)
if out != sys.stdout.buffer: sys.stdout.buffer.write(out.getvalue())`
  const inMemory = 'out = io.BytesIO()'
  const litter = ['a/', '__MACOSX/a/._one.log', 'a/.DS_Store', 'Thumbs.db', 'b/desktop.ini'].map((name) => [name, ''])
  for (const [what, code] of Object.entries({
    'a stream, as macOS writes it': write('out = sys.stdout.buffer', "'/'", litter),
    'zip64 for sizes and positions': write(`${inMemory}; zipfile.ZIP64_LIMIT = 30`, "'/'"),
    'backslashes, as Windows PowerShell writes them': write(inMemory, 'chr(92)', litter),
  }))
    assert.deepEqual(textsOf(unpack('a.zip', python(code))), textsOf(FILES), what)
})

test('each flipped bit and each cut gives the same files, or a refusal with its place', () => {
  // A record may be a .zip itself, whose end is no end of the file.
  const files = { ...FILES, inner: pack({ x: bytesOf('x') }) }
  for (const zip of [pack(files), zipSync(files, { level: 9 })]) {
    for (let size = 0; size < zip.length; size++)
      assert.throws(() => unpack('a.zip', zip.subarray(0, size)), /a\.zip, byte \d+: not a \.zip, or cut short/)
    for (let bit = 0; bit < 8 * zip.length; bit++) {
      const flipped = zip.slice()
      flipped[bit >> 3] ^= 1 << (bit & 7)
      let found
      try {
        found = unpack('a.zip', flipped)
      } catch (error) {
        assert.match(error.message, /^a\.zip(, byte \d+: |, unpacked: more than 2 GB)/, `bit ${bit}`)
        continue
      }
      assert.deepEqual(textsOf(found), textsOf(files), `bit ${bit}`)
    }
  }
})

test('a directory that lies is refused', () => {
  const whole = Buffer.from(pack({ a: bytesOf('first'), b: bytesOf('other') }))
  const directory = whole.indexOf('PK\x01\x02')
  const entryBytes = 47
  const [first, second] = [0, 1].map((n) =>
    whole.subarray(directory + n * entryBytes, directory + (n + 1) * entryBytes),
  )
  const withEntries = (...entries) => {
    const end = Buffer.from(whole.subarray(-22))
    for (const at of [8, 10]) end.writeUInt16LE(entries.length, at)
    end.writeUInt32LE(entries.length * entryBytes, 12)
    return Buffer.concat([whole.subarray(0, directory), ...entries, end])
  }
  const changed = (at, number) => Buffer.concat([first.subarray(0, at), Buffer.of(number), first.subarray(at + 1)])
  for (const [zip, message] of /** @type {[Buffer, RegExp][]} */ ([
    [withEntries(first, second, first), /a is there twice/],
    [withEntries(first), /lacks the file here/],
    [withEntries(second), /byte 0: .* lacks the file here/],
    [withEntries(changed(20, 41), second), /overlap/],
    [withEntries(changed(24, 0), second), /a is damaged: it does not have the 0 bytes/],
    [withEntries(changed(16, 0), second), /a is damaged: its checksum is wrong/],
    [withEntries(changed(8, 1), second), /a is encrypted/],
    [withEntries(changed(10, 9), second), /a is compressed with method 9/],
  ]))
    assert.throws(() => unpack('a.zip', zip), { message })
})

test('500,000 files are packed and unpacked, and one more is refused', { tags: ['more'] }, () =>
  capped(
    { ...MODULES, format: './www/sdk/zip/format.js' },
    ({ archive, format }) => {
      const empty = new Uint8Array()
      const files = Object.fromEntries(Array.from({ length: 500_000 }, (_, n) => [n, empty]))
      assert.equal(Object.keys(archive.unpack('a.zip', archive.pack(files))).length, 500_000)
      assert.throws(() => archive.pack({ ...files, more: empty }), /the export: more than 500000 files/)
      const zip = format.zip(Array.from({ length: 500_001 }, (_, n) => [Buffer.from(String(n)), empty]))
      assert.throws(() => archive.unpack('a.zip', zip), /a\.zip: more than 500000 files/)
    },
    { memoryMb: 900, seconds: 60 },
  ),
)

test('a .zip of 2 GB is read without a copy, and one byte more is neither written nor read', { tags: ['more'] }, () =>
  capped(
    MODULES,
    ({ archive }) => {
      // Zeros that nobody has written take no memory.
      const small = archive.pack({ a: new Uint8Array() })
      const zip = new Uint8Array(2e9)
      const size = zip.length - small.length
      const view = new DataView(zip.buffer)
      const crcOfZeros = 0x99fdff49
      zip.set(small.subarray(0, 31))
      zip.set(small.subarray(31), 31 + size)
      for (const [at, number] of [
        [16, crcOfZeros],
        [20, size],
        [24, size],
        [47 + 16, 31 + size],
      ])
        view.setUint32(31 + size + at, number, true)
      assert.equal(archive.unpack('a.zip', zip).a.length, size)
      assert.throws(() => archive.pack({ a: new Uint8Array(size + 1) }), /the export: more than 2 GB/)
      assert.throws(() => archive.unpack('a.zip', new Uint8Array(2e9 + 1)), /a\.zip: more than 2 GB/)
    },
    { memoryMb: 200 },
  ),
)

test('a file that inflates to 4 GB is refused at once, whatever size it declares', { tags: ['more'] }, () =>
  capped(
    MODULES,
    ({ archive, zlib }) => {
      const Z_FULL_FLUSH = 3
      const megabyte = zlib.deflateRawSync(Buffer.alloc(1e6), { finishFlush: Z_FULL_FLUSH })
      const zip = Buffer.from(archive.pack({ a: Buffer.concat(Array(4000).fill(megabyte)) }))
      const entry = zip.length - 22 - 47
      zip.writeUInt16LE(8, entry + 10)
      zip.writeUInt32LE(100, entry + 24)
      assert.throws(() => archive.unpack('a.zip', zip), /a is damaged: it does not have the 100 bytes/)
      zip.writeUInt32LE(2e9 + 1, entry + 24)
      assert.throws(() => archive.unpack('a.zip', zip), /a\.zip, unpacked: more than 2 GB/)
      const trailed = Buffer.concat([zlib.deflateRawSync('text'), Buffer.alloc(50e6, 1)])
      assert.throws(() => archive.inflate(trailed, 100), /goes on after its end/)
    },
    { memoryMb: 300, seconds: 5 },
  ),
)
