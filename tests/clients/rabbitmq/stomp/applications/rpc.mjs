// @stomp/rx-stomp's RPC with its defaults, which rely on RabbitMQ's reply queues. compare.mjs installs the packages.
import { RxStomp, RxStompRPC } from '@stomp/rx-stomp'
import { firstValueFrom, take, toArray } from 'rxjs'
import WebSocket from 'ws'

setTimeout(() => process.exit(1), 60_000).unref()

function connected() {
  const stomp = new RxStomp()
  stomp.configure({
    webSocketFactory: () => new WebSocket(process.argv[2], ['v12.stomp']),
    connectHeaders: { login: 'guest', passcode: 'guest' },
  })
  stomp.activate()
  return stomp
}

const server = connected()
const client = connected()

/** Answers each request with the bodies that `answer` returns. */
function serve(destination, answer) {
  server.watch(destination).subscribe((request) => {
    const headers = { 'correlation-id': request.headers['correlation-id'] }
    for (const body of answer(request)) server.publish({ destination: request.headers['reply-to'], headers, ...body })
  })
}
serve('/queue/sum', ({ body }) => [{ body: String(JSON.parse(body).reduce((sum, n) => sum + n)) }])
serve('/queue/countdown', () => ['3', '2', '1'].map((body) => ({ body })))
serve('/queue/reverse', ({ binaryBody }) => [{ binaryBody: binaryBody.toReversed() }])

const rpc = new RxStompRPC(client)
const sum = async (...numbers) =>
  Number((await firstValueFrom(rpc.rpc({ destination: '/queue/sum', body: JSON.stringify(numbers) }))).body)

console.log(`> one call: ${await sum(2, 3)}`)
const sums = await Promise.all(Array.from({ length: 50 }, (_, n) => sum(n, n)))
console.log(`> 50 calls at once: ${sums.every((it, n) => it === 2 * n)}`)
const counted = await firstValueFrom(rpc.stream({ destination: '/queue/countdown' }).pipe(take(3), toArray()))
console.log(`> a stream: ${counted.map(({ body }) => body).join(' ')}`)
const reversed = await firstValueFrom(rpc.rpc({ destination: '/queue/reverse', binaryBody: Uint8Array.of(0, 1, 2, 3) }))
console.log(`> bytes: ${reversed.binaryBody}`)
await client.deactivate()
client.activate()
console.log(`> after a reconnect: ${await sum(40, 2)}`)
await Promise.all([client.deactivate(), server.deactivate()])
