import { useCallback, useEffect, useState } from 'react'
import { withCluster } from '../cluster.js'
import { openShop } from '../shop.js'
import List from './List.jsx'

export default function App() {
  const [shop, setShop] = useState()
  const [error, setError] = useState()
  const [messages, setMessages] = useState([])

  const start = useCallback(async (cluster, signal) => {
    const onMessage = (text) => setMessages((earlier) => [...earlier, text])
    setShop(await openShop(cluster, signal, onMessage))
  }, [])
  useEffect(() => withCluster(start, setError), [start])

  if (error) return <p role="alert">{error.message}</p>
  return (
    <>
      {shop ? <List shop={shop} /> : <p>Loading…</p>}
      <pre role="log">{messages.join('\n')}</pre>
    </>
  )
}
