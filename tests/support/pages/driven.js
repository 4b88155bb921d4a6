// Calls the functions of tabs.js by text messages, for drivers whose scripts can't access the page's modules.
import * as tabs from './tabs/tabs.js'

const say = (answer) => postMessage(JSON.stringify(answer), '*')

addEventListener('message', async ({ data }) => {
  const { id, call, args } = JSON.parse(data)
  if (!call) return
  try {
    say({ id, value: (await tabs[call](...args)) ?? null })
  } catch (error) {
    say({ id, error: `${error.name}: ${error.message}` })
  }
})
document.documentElement.dataset.ready = 'true'
