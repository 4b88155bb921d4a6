import { createCluster } from 'tabmq'
import { openJobs } from 'tabmq/jobs'
import { upload } from './upload.js'

const STATES = { waiting: 'Waiting', delayed: 'Will try again', active: 'Running', failed: 'Failed' }
const PAUSES = { 401: 'Your login has expired', 429: 'The server limits your uploads', 503: 'The server is busy' }

const $ = (selector) => document.querySelector(selector)
const element = (tag, properties) => Object.assign(document.createElement(tag), properties)
const report = (problem) => $('#error').append(`${problem}\n`)
addEventListener('error', ({ message }) => report(message))
addEventListener('unhandledrejection', ({ reason }) => report(reason))

// Another tab may change the cookie.
const showBusy = () => ($('#busy').checked = document.cookie.includes('photos-busy=true'))
addEventListener('focus', showBusy)
showBusy()
$('#busy').onchange = ({ target }) => (document.cookie = `photos-busy=${target.checked}`)

// An app with logins puts the user's id into the name, and calls `cluster.destroy()` at a logout.
const cluster = await createCluster({ name: 'photos', brokers: 1 })
const resizes = await openJobs(cluster, 'resizes')
const uploads = await openJobs(cluster, 'uploads')

const { port } = cluster.lend()
new Worker(new URL('./resize.js', import.meta.url), { type: 'module' }).postMessage(port, [port])

uploads.work(({ id, data, signal, progress }) => upload(`/photos/${id}`, data.file, { signal, onProgress: progress }), {
  concurrency: 3,
  stallTimeout: 30_000,
  pauseOnStatus: [401, 429, 503],
})

$('#pictures').disabled = false
$('#pictures').onchange = async ({ target: input }) => {
  input.disabled = true
  $('#error').replaceChildren()

  // Until `add` resolves, leaving the page would lose the file.
  const askFirst = (event) => event.preventDefault()
  addEventListener('beforeunload', askFirst)
  for (const [saved, file] of [...input.files].entries()) {
    $('#saving').textContent = `Saving ${saved + 1} of ${input.files.length}. Keep this page open.`
    await resizes.add({ file }).catch(({ message }) => report(`${file.name}: ${message}`))
  }
  removeEventListener('beforeunload', askFirst)

  $('#saving').replaceChildren()
  Object.assign(input, { value: '', disabled: false })
}

for (const jobs of [resizes, uploads]) {
  jobs.subscribe(({ waiting, delayed, active, failed }) => {
    $(`#${jobs.name} output`).value = `${waiting + delayed} waiting, ${active} running, ${failed} failed`
  })
  jobs.watch({ limit: 50 }).subscribe((list) => showList(jobs, list))
}
uploads.subscribe(showPause)
$('#pause').onclick = () => uploads.pause()
$('#paused button').onclick = () => uploads.resume()

// The body is missing if it was slow to arrive.
uploads.on('done', ({ response }) => (response.body ? showPhoto(response.body.url) : showAlbum()))
for (const type of ['online', 'offline']) addEventListener(type, showAlbum)
showAlbum()

function showPause({ paused }) {
  $('#pause').hidden = Boolean(paused)
  $('#paused').hidden = !paused
  if (!paused) return
  const isManual = paused.reason === 'manual'
  $('#paused span').textContent = isManual
    ? 'You have paused the uploads.'
    : `${PAUSES[paused.status]}. Uploads are paused until ${new Date(paused.until).toLocaleTimeString()}.`
  $('#paused button').textContent = isManual ? 'Resume' : 'Try again now'
}

/** A row stays while its job does, so that its picture does not flicker and its buttons keep the focus. */
function showList(jobs, list) {
  const rows = $(`#${jobs.name} ul`)
  for (const row of [...rows.children]) if (!list.some(({ id }) => id === row.dataset.id)) row.remove()
  list.forEach((job, at) => {
    if (rows.children[at]?.dataset.id !== job.id) rows.insertBefore(newRow(jobs, job), rows.children[at] ?? null)
    const row = rows.children[at]
    row.className = job.state
    row.querySelector('progress').value = job.progress
    row.querySelector('small').textContent = [STATES[job.state], job.error?.message].filter(Boolean).join(': ')
  })
}

function newRow(jobs, { id, data: { file } }) {
  const row = $('template').content.firstElementChild.cloneNode(true)
  const picture = row.querySelector('img')
  const [retry, cancel] = row.querySelectorAll('button')
  row.dataset.id = id
  row.querySelector('b').textContent = file.name
  picture.src = URL.createObjectURL(file)
  picture.onload = picture.onerror = ({ type }) => {
    URL.revokeObjectURL(picture.src)
    picture.hidden = type === 'error'
  }
  retry.onclick = () => jobs.retry(id)
  cancel.onclick = () => jobs.cancel(id)
  return row
}

async function showAlbum() {
  $('#offline').hidden = navigator.onLine
  const response = navigator.onLine && (await fetch('/photos').catch(() => undefined))
  for (const url of response?.ok ? await response.json() : []) showPhoto(url)
}

function showPhoto(url) {
  if (!document.getElementById(url)) $('#album').prepend(element('img', { id: url, src: url, alt: 'A photo' }))
}
