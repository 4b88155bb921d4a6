// Checks a value against its JSON Schema for json-check.js. Its first response says that it has begun.
import { jsonChecker } from '../../../sdk/json-schema.js'

onmessage = ({ data: { schema, json } }) => {
  postMessage(null)
  postMessage(jsonChecker(schema)(json))
}
