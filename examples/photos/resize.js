import { RejectError, clientOf } from 'tabmq'
import { openJobs } from 'tabmq/jobs'

const LONGEST_SIDE = 1024

async function resize(file) {
  const picture = await createImageBitmap(file).catch(() => {
    // Another attempt can't help.
    throw new RejectError('This file is not a picture that the browser can read.')
  })
  const scale = Math.min(1, LONGEST_SIDE / Math.max(picture.width, picture.height))
  const canvas = new OffscreenCanvas(Math.ceil(picture.width * scale), Math.ceil(picture.height * scale))
  canvas.getContext('2d').drawImage(picture, 0, 0, canvas.width, canvas.height)
  picture.close()
  return new File([await canvas.convertToBlob({ type: 'image/jpeg' })], file.name, { type: 'image/jpeg' })
}

self.onmessage = async ({ data: port }) => {
  const client = await clientOf(port)
  const resizes = await openJobs(client, 'resizes')
  const uploads = await openJobs(client, 'uploads', { attempts: 10 })
  resizes.work(async ({ id, data, signal }) => {
    const file = await resize(data.file)
    signal.throwIfAborted()
    // With the same id, a job that runs twice still gives one photo.
    await uploads.add({ file }, { id })
  })
}
