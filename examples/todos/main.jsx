import { StrictMode } from 'react'
import { createRoot } from 'react-dom/client'
import Lists from './Lists.jsx'
import Status from './Status.jsx'
import { currentUser, logIn, logOut } from './session.js'
import { openStore } from './store.js'

const root = createRoot(document.querySelector('main'))

// Shows what no button handles, such as a write that can't be stored, until the next click.
const problem = document.querySelector('#problem')
addEventListener('unhandledrejection', (event) => {
  problem.textContent = event.reason.message
  event.preventDefault()
})
addEventListener('click', () => (problem.textContent = ''))

function showLogin() {
  root.render(
    <form action={(form) => void logIn(form.get('user').toLowerCase()).then(showApp)}>
      <input name="user" aria-label="Your name" placeholder="Your name" required />
      <button>Log in</button>
    </form>,
  )
}

async function showApp() {
  root.render(<p>Loading…</p>)
  const store = await openStore(currentUser())
  // The cluster closes in every tab at a logout, and in the old tabs when one has loaded a newer tabmq.
  const { closed } = store.cluster
  closed.addEventListener('abort', () =>
    closed.reason.coded?.code === 'siteUpdated' ? location.reload() : showLogin(),
  )
  root.render(
    <StrictMode>
      <p className="line">
        <span>User: {store.user}</span>
        <button onClick={() => logOut(store)}>Log out</button>
      </p>
      <Status {...store} />
      <Lists {...store} />
    </StrictMode>,
  )
}

if (currentUser()) showApp()
else showLogin()
