import { useEffect, useState } from 'react'
import { withCluster } from './cluster.js'
import List from './List.jsx'
import { openShop } from './shop.js'

export default function App() {
  const [shop, setShop] = useState()
  const [error, setError] = useState()
  const [messages, setMessages] = useState([])

  useEffect(() => {
    const onMessage = (text) => setMessages((earlier) => [...earlier, text])
    return withCluster(async (cluster, signal) => setShop(await openShop(cluster, signal, onMessage)), setError)
  }, [])

  if (error) return <p role="alert">{error.message}</p>
  return (
    <>
      {shop ? <List shop={shop} /> : <p>Loading…</p>}
      <pre role="log">{messages.join('\n')}</pre>
    </>
  )
}
