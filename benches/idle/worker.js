// Gets a port and a time. With 0 it asks again after each answer; else it answers after that many ms.
self.onmessage = (/** @type {MessageEvent<number>} */ { data: ms, ports: [port] }) => {
  const send = () => {
    const frame = new ArrayBuffer(80)
    port.postMessage(frame, [frame])
  }
  port.onmessage = ms === 0 ? send : () => setTimeout(send, ms)
  if (ms === 0) send()
}
